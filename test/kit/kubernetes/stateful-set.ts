// A StatefulSet of Redis servers on the test cluster, as its clients and kubectl see it. Its server container is named
// `server`, and its Sentinel port is behind the Service NAME-sentinel.

import { waitFor } from '../wait-for.js';
import type { KubernetesCluster } from './cluster.js';

export interface Pod {
  readonly name: string;
  readonly node: number;
  /** Where clients reach its server. */
  readonly address: string;
}

/** A container that keeps crashing is restarted after a growing delay. */
export const SETTLE_MS = 180_000;

export class StatefulSet {
  readonly cluster: KubernetesCluster;
  readonly name: string;

  constructor(cluster: KubernetesCluster, name: string) {
    this.cluster = cluster;
    this.name = name;
  }

  get selector(): string {
    return `--selector app.kubernetes.io/instance=${this.name}`;
  }

  async pods(): Promise<readonly Pod[]> {
    const columns = 'custom-columns=:metadata.name,:spec.nodeName,:status.podIP';
    const table = await this.cluster.run(`kubectl get pods ${this.selector} --no-headers --output ${columns}`);
    return table.split('\n').map((line) => {
      const [name = '', node = '', address = ''] = line.split(/ +/);
      return { name, node: Number(node.at(-1)), address };
    });
  }

  /** Rejects unless there is exactly one, and all other servers replicate. */
  async master(): Promise<Pod> {
    const pods = await this.pods();
    const roles = await Promise.all(pods.map((pod) => this.ask(pod, 'role')));
    const [master, ...others] = pods.filter((_, index) => !/^slave\n.*\n.*\nconnected\n/.test(roles[index] ?? ''));
    if (master === undefined || others.length > 0 || !roles.some((role) => role.startsWith('master')))
      throw new Error(`the roles are ${JSON.stringify(roles)}`);
    return master;
  }

  /** Sends a command to a pod's server. */
  ask({ name }: Pick<Pod, 'name'>, command: string): Promise<string> {
    return this.cluster.run(`kubectl exec ${name} --container server -- timeout 5 ${this.client()} -e ${command}`);
  }

  /** The cluster IP of the Service NAME-suffix; empty if there is none. */
  addressOf(suffix: string): Promise<string> {
    return this.cluster.run(
      `kubectl get service ${this.name}-${suffix} --ignore-not-found -o jsonpath={.spec.clusterIP}`,
    );
  }

  password(): Promise<string> {
    return this.cluster.run(`kubectl exec ${this.name}-0 --container server -- printenv REDISCLI_AUTH`);
  }

  /** Waits until all pods are updated and healthy. @returns the master */
  async settle(): Promise<Pod> {
    await this.cluster.run(`kubectl rollout status statefulset ${this.name} --timeout ${SETTLE_MS}ms`);
    await this.awaitMonitors();
    await waitFor('one master', async () => Boolean(await this.master()), SETTLE_MS);
    return this.master();
  }

  protected client(): string {
    return 'redis-cli';
  }

  protected async awaitMonitors(): Promise<void> {
    await this.cluster.until(`kubectl wait pods ${this.selector} --for condition=Ready`, SETTLE_MS);
  }
}
