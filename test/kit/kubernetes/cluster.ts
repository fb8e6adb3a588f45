// A real Kubernetes with three nodes on this machine: docs/internals/lab.md#kubernetes

import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import {
  closeSync,
  existsSync,
  lstatSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { errorMessage } from '../../../src/platform/errors.js';
import { ROOT } from '../../../tools/root.js';
import { cgroupObstacle } from '../lab/hosts/permission.js';
import { TOOL_PATH } from '../lab/hosts/system-tool.js';
import { runCommand } from '../run-command.js';
import { installPackages } from '../servers/conda-forge.js';
import { waitFor } from '../wait-for.js';

const NODES = [1, 2, 3] as const;

/** The last version that runs on cgroup v1 by default. */
const KUBERNETES = ['server', 'node', 'client'].map((part) => `kubernetes-${part}=1.34`);
const TIMEOUT_MS = 600_000;
/** A volume is used only once. */
const VOLUMES_PER_NODE = 30;

export class KubernetesCluster {
  readonly directory: string;
  readonly #environment: readonly string[];
  readonly #root: ChildProcess;
  readonly #kill = () => this.#root.kill('SIGKILL');

  private constructor(prefix: string) {
    this.directory = mkdtempSync(join(tmpdir(), `quorate-cluster-${process.pid}-`));
    this.#environment = [
      'env',
      `--chdir=${this.directory}`,
      `PATH=${prefix}/bin:${TOOL_PATH}`,
      `KUBECONFIG=${this.directory}/kubeconfig`,
      `KUBECACHEDIR=${this.directory}/cache`,
    ];
    const isolated = ['unshare', '--net', '--pid', '--mount-proc', '--kill-child', ...this.#environment];
    this.#root = this.#spawn([...isolated, 'bash', script('control-plane.sh'), ...NODES.map(String)]);
    process.once('exit', this.#kill);
  }

  /** Requires root and `micromamba`, and the programs of `bin/setup kubernetes`. */
  static async start(): Promise<KubernetesCluster> {
    const obstacle = cgroupObstacle();
    if (obstacle !== null) throw new Error(obstacle);
    await removeAbandoned();
    const valkey = await installPackages('valkey-server');
    const cluster = new KubernetesCluster(await installPackages(...KUBERNETES, 'kubernetes-helm', 'etcd', 'coredns'));
    try {
      await waitFor('the control plane', () => existsSync(join(cluster.directory, 'coredns.pid')), 120_000);
      await cluster.run(`bash '${script('make-images.sh')}' '${ROOT}' '${valkey}'`);
      await Promise.all(NODES.map((node) => cluster.powerOn(node)));
      await cluster.#addVolumes();
      await cluster.run('kubectl label namespace default pod-security.kubernetes.io/enforce=restricted');
      return cluster;
    } catch (cause) {
      const log = readFileSync(join(cluster.directory, 'log'), 'utf8');
      await cluster.close();
      throw new Error(`the cluster did not start: ${errorMessage(cause)}\n${log.slice(-2000)}`, { cause });
    }
  }

  /** Runs shell lines as the administrator, and returns their output. Rejects if one fails. */
  async run(lines: string): Promise<string> {
    const shell = [...this.#inside(), 'bash', '-ec'];
    try {
      return (await runCommand('nsenter', [...shell, lines], TIMEOUT_MS)).trim();
    } catch (cause) {
      throw new Error(errorMessage(cause).replaceAll(`nsenter ${shell.join(' ')} `, ''), { cause });
    }
  }

  /** Repeats the lines until they succeed. @returns their output */
  async until(lines: string, timeoutMs = 120_000): Promise<string> {
    let output = '';
    const succeeds = async (): Promise<boolean> => {
      output = await this.run(`trap 'sleep 0.5' ERR\n${lines}`);
      return true;
    };
    await waitFor(lines, succeeds, timeoutMs);
    return output;
  }

  async apply(items: readonly object[]): Promise<void> {
    writeFileSync(join(this.directory, 'items.json'), JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
    await this.run('kubectl apply --server-side --filename items.json');
  }

  /** Starts a program in the network of a node, where it reaches pods and Services. It outlives a power cut. */
  spawnOn(node: number, words: readonly string[]): ChildProcess {
    const network = `--net=/proc/${this.#firstProcess()}/root/run/netns/node${node}`;
    return this.#spawn(['nsenter', network, ...words]);
  }

  /** The node keeps its carrier, so it sees only silence. */
  async cut(node: number): Promise<void> {
    await this.run(`ip link set port${node} nomaster arp off`);
  }

  async reconnect(node: number): Promise<void> {
    await this.run(`ip link set port${node} master switch`);
  }

  async powerOff(node: number): Promise<void> {
    await this.cut(node);
    await this.run(`kill -KILL $(< node${node}/pid)`);
  }

  async powerOn(node: number): Promise<void> {
    await this.reconnect(node);
    this.#spawn(['nsenter', ...this.#inside(), 'bash', script('node.sh'), String(node)]);
    await this.until(`curl -fk --noproxy '*' https://10.40.0.${node}:10250/healthz`, TIMEOUT_MS);
    await this.until(`kubectl wait --for=condition=Ready node/node${node}`);
  }

  /** Freezes parts of the control plane while `work` runs. */
  async without(programs: readonly ('kube-apiserver' | 'coredns')[], work: () => Promise<unknown>): Promise<void> {
    const pids = programs.map((program) => `$(< ${program}.pid)`).join(' ');
    await this.run(`kill -STOP ${pids}`);
    try {
      await work();
    } finally {
      await this.run(`kill -CONT ${pids}`);
    }
  }

  async close(): Promise<void> {
    if (this.#kill()) await once(this.#root, 'exit');
    process.off('exit', this.#kill);
    await remove(this.directory);
  }

  #firstProcess(): string {
    return readFileSync(`/proc/${this.#root.pid}/task/${this.#root.pid}/children`, 'latin1').trim();
  }

  #inside(): readonly string[] {
    return ['--target', this.#firstProcess(), '--net', '--mount', '--pid', ...this.#environment];
  }

  #spawn(words: readonly string[]): ChildProcess {
    const log = openSync(join(this.directory, 'log'), 'a');
    const child = spawn('setpriv', ['--pdeathsig=KILL', ...words], { stdio: ['ignore', log, log] });
    closeSync(log);
    return child;
  }

  async #addVolumes(): Promise<void> {
    const storageClass = {
      apiVersion: 'storage.k8s.io/v1',
      kind: 'StorageClass',
      metadata: { name: 'local', annotations: { 'storageclass.kubernetes.io/is-default-class': 'true' } },
      provisioner: 'kubernetes.io/no-provisioner',
      volumeBindingMode: 'WaitForFirstConsumer',
    };
    const volumes = NODES.flatMap((node) =>
      Array.from({ length: VOLUMES_PER_NODE }, (_, index) => this.#volume(`node${node}`, `node${node}-${index}`)),
    );
    await this.apply([storageClass, ...volumes]);
  }

  #volume(node: string, name: string): object {
    mkdirSync(join(this.directory, node, 'lib/volumes', name), { recursive: true });
    const matchExpressions = [{ key: 'kubernetes.io/hostname', operator: 'In', values: [node] }];
    const spec = {
      storageClassName: 'local',
      capacity: { storage: '10Gi' },
      accessModes: ['ReadWriteOnce'],
      local: { path: `/var/lib/volumes/${name}` },
      nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions }] } },
    };
    return { apiVersion: 'v1', kind: 'PersistentVolume', metadata: { name }, spec };
  }
}

/** An interrupted run leaves no process, but its files and cgroups. */
async function removeAbandoned(): Promise<void> {
  for (const name of readdirSync(tmpdir())) {
    const [, pid] = /^quorate-cluster-(\d+)-/.exec(name) ?? [];
    const directory = join(tmpdir(), name);
    if (pid !== undefined && !existsSync(`/proc/${pid}`) && lstatSync(directory).uid === 0) await remove(directory);
  }
}

async function remove(directory: string): Promise<void> {
  const list = join(directory, 'cgroups');
  for (const group of existsSync(list) ? new Set(readFileSync(list, 'utf8').trim().split('\n')) : [])
    await waitFor(
      `the end of ${group}`,
      () => !existsSync(group) || runCommand('find', [group, '-type', 'd', '-delete']).then(() => true),
    );
  rmSync(directory, { recursive: true, force: true, maxRetries: 20, retryDelay: 100 });
}

function script(name: string): string {
  return join(import.meta.dirname, name);
}
