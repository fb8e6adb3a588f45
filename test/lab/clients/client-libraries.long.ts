import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import type { GroupDocument } from '../../../src/api/group.js';
import { prepareQuorated } from '../../../tools/local-hosts/monitor-process.js';
import type { ProcessHandle } from '../../../tools/local-hosts/process-handle.js';
import { prepareRedis } from '../../../tools/local-hosts/redis-process.js';
import { makeCertificates, type Certificates } from '../../kit/certificates.js';
import type { LibrariesPlan } from '../../kit/lab/clients/libraries.js';
import { startOn, startScript } from '../../kit/lab/hosts/lab-host.js';
import { beginLab, type LabLife } from '../../kit/lab/hosts/lifecycle.js';
import { LAB_GROUP } from '../../kit/lab/hosts/monitor-program.js';
import { hostName, Names, STOCK_NETWORKING } from '../../kit/lab/hosts/names.js';
import { createNetwork, type Network } from '../../kit/lab/hosts/network.js';
import { BIN, tsOn } from '../../kit/lab/hosts/ts-command.js';
import { runCommand } from '../../kit/run-command.js';
import { waitFor } from '../../kit/wait-for.js';

const PASSWORD = 'watchword';
const LIBRARIES = ['ioredis', 'ioredis-failoverDetector', 'node-redis', 'redis-py'];
const NAMES = [1, 2, 3].map(hostName);

describe('client libraries, with host names, a password, and certificates that list only those names', () => {
  let life: LabLife | undefined;
  let network: Network;
  let certificates: Certificates | undefined;
  const processes: ProcessHandle[][] = [];

  const dirOf = (host: number): string => join(life?.dir ?? '', `host-${host}`);
  const ts = (...args: string[]) => tsOn({ inside: ['ip', ...network.inside(3)], dir: dirOf(3) }, ...args);

  async function startHost(host: number, { files: { ca, cert, key } }: Certificates): Promise<ProcessHandle[]> {
    const [address, dir] = [hostName(host), dirOf(host)];
    const tls = ['port 0', 'tls-port 6379', 'tls-replication yes', 'tls-auth-clients no', `tls-ca-cert-file ${ca}`];
    const login = [`requirepass ${PASSWORD}`, `masterauth ${PASSWORD}`, `unixsocket ${dir}/redis.sock`];
    const lines = [...STOCK_NETWORKING, ...tls, `tls-cert-file ${cert}`, `tls-key-file ${key}`, ...login];
    const master = host === 1 ? null : { address: '10.77.0.1', port: 6379 };
    const server = await startOn(network, host, prepareRedis({ address, port: 6379, dir, master, lines }));
    writeFileSync(join(dir, 'secret'), 'the secret of the lab\n', { mode: 0o600 });
    const settings = {
      monitor: { secret_file: 'secret', tls: { cert_file: cert, key_file: key, ca_file: ca } },
      group: { tls: { ca_file: ca }, auth: { password: PASSWORD } },
    };
    const plan = { address, dir, group: LAB_GROUP, servers: NAMES, monitors: NAMES, downAfterMs: 1000 };
    return [server, await startOn(network, host, prepareQuorated({ quorated: join(BIN, 'quorated'), settings })(plan))];
  }

  const settle = () => waitFor('a healthy group', async () => (await ts('show', 'server')).code === 0);

  /** Waits until the master has a write of each library that began after this call. @returns its name */
  async function writtenMaster(): Promise<string> {
    const sinceMs = Date.now();
    let master = '';
    await waitFor('a write by each library', async () => {
      master =
        (JSON.parse((await ts('request', 'GET', `/api/v1/groups/${LAB_GROUP}`)).stdout) as GroupDocument).master ?? '';
      const login = ['-s', join(dirOf(NAMES.indexOf(master) + 1), 'redis.sock'), '-a', PASSWORD, '--no-auth-warning'];
      const times = (await runCommand('redis-cli', [...login, 'MGET', ...LIBRARIES])).split('\n');
      const late = LIBRARIES.filter((_, index) => !(Number(times[index]) > sinceMs));
      if (late.length > 0) throw new Error(`none by ${late.join(', ')} on ${master}`);
      return true;
    });
    return master;
  }

  before(async () => {
    life = beginLab();
    network = await new Names().open(createNetwork(4), life.dir);
    certificates = await makeCertificates(NAMES);
    for (const host of [1, 2, 3]) processes.push(await startHost(host, certificates));
    await settle();
    const monitors = NAMES.map((host) => ({ host, port: 26_379 }));
    const argument: LibrariesPlan = { monitors, caFile: certificates.files.ca, group: LAB_GROUP, password: PASSWORD };
    await startScript({ script: 'clients/libraries.ts', name: 'libraries', argument, host: 4, dir: life.dir, network });
  });

  after(async () => {
    life?.close();
    await certificates?.remove();
  });

  it('find the master', async () => {
    expect(await writtenMaster()).to.equal(hostName(1));
  });

  it('follow a switchover', async () => {
    expect((await ts('switchover', hostName(2))).code).to.equal(0);
    await settle();
    expect(await writtenMaster()).to.equal(hostName(2));
  });

  it('follow a failover in which the master and its monitor are lost', async () => {
    const [server, monitor] = processes[1] ?? [];
    server?.kill('SIGKILL');
    await monitor?.stop(3000);
    expect(await writtenMaster()).not.to.equal(hostName(2));
  });
});
