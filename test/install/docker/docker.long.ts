import { X509Certificate } from 'node:crypto';
import { expect } from 'chai';
import { fencedBlocks } from '../../kit/source/markdown.js';
import { readText } from '../../kit/source/source-tree.js';
import { waitFor } from '../../kit/wait-for.js';
import { startEngine, type Engine } from './engine.js';

const HOOK_TIMEOUT_MS = 1_200_000;
const BLOCKS = fencedBlocks(readText('docker/README.md'), '').filter((block) => block.includes('docker compose '));
const [UP = '', SHOW = '', KILL = '', START = '', INVITE = '', ADD = '', REPLACE = '', REMOVE = '', PASSWORD = ''] =
  BLOCKS;
const TOKEN = /\b[\da-f]{32}\b/;
const DEADLINE_MS = 420_000;

describe('three hosts in containers, started as docker/README.md says', function () {
  this.timeout(HOOK_TIMEOUT_MS);
  let engine: Engine;

  before(async () => {
    engine = await startEngine();
    await engine.run(UP);
  });
  after(async () => {
    try {
      // podman removes no container whose network others still share, and Compose removes all at the same time.
      await engine?.run(REMOVE).catch(() => engine?.run(REMOVE));
    } finally {
      await engine?.close();
    }
  });

  const inside = (container: string, command: string) => engine.run(`docker compose exec ${container} ${command}`);

  /** A timeout error includes the end of each log. */
  function eventually(what: string, condition: () => Promise<boolean>): Promise<void> {
    return waitFor(what, condition, DEADLINE_MS).catch(async (cause: unknown) => {
      throw new Error(`${String(cause)}\n${await engine.run('docker compose --profile more logs --tail 25')}`);
    });
  }

  /** Waits until `ts show server` lists that many servers, and finds nothing wrong. @returns the master */
  async function settle(servers = 3): Promise<string> {
    let table = '';
    // The exit code is not 0 while anything is wrong.
    const isSettled = async () => (table = await engine.run(SHOW)).match(/^10\.77\.0\.\d /gm)?.length === servers;
    await eventually('a table without a fault', isSettled);
    return masterIn(table);
  }

  async function awaitPeers(hosts: readonly number[]): Promise<void> {
    const peers = `peers: [${hosts.map((n) => `10.77.0.${n}`).join(', ')}]`;
    for (const n of hosts) {
      const lists = async () => (await inside(`monitor-${n}`, 'cat /etc/quorate/members.yaml')).includes(peers);
      await eventually(`${peers} on host ${n}`, lists);
    }
  }

  it('have monitors that do not run as root, and that can kill their servers', async () => {
    expect(await settle()).to.equal('10.77.0.5');
    expect(await engine.run('docker compose exec monitor-5 id -un')).to.equal('quorate\n');
    await awaitPeers([5, 6, 7]);
    const check = 'docker compose exec monitor-5 ts check config /etc/quorate/quorate.yaml';
    expect(await engine.run(check)).to.match(/^\S+ is valid: [^\n]*\n$/);
  });

  it('have the password and the authority of the setup, and each its own certificate', async () => {
    const password = (await engine.run(PASSWORD)).trim();
    expect(password).to.match(/^[\da-f]{48}$/);
    expect(await inside('redis-5', 'redis-cli -h 10.77.0.6 PING || true')).to.include('NOAUTH');
    expect(await inside('redis-6', `redis-cli -h 10.77.0.5 -a ${password} SET kept yes`)).to.equal('OK\n');
    const authority = new X509Certificate(await inside('monitor-5', 'cat /etc/quorate/ca.pem'));
    const certificate = new X509Certificate(await inside('monitor-7', 'cat /etc/quorate/monitor.pem'));
    expect([certificate.verify(authority.publicKey), certificate.checkIP('10.77.0.7')]).to.deep.equal([
      true,
      '10.77.0.7',
    ]);
  });

  it('fail over when the container of the master is killed, and rejoin it as a replica', async () => {
    await engine.run(KILL);
    const another = async () => /^10\.77\.0\.[67]$/.test(masterIn(await engine.run(`${SHOW.trim()} || true`)));
    await waitFor('another master', another, 60_000);
    await engine.run(START);
    expect(await settle()).to.match(/^10\.77\.0\.[67]$/);
  });

  it('have a guard that outlives the container of the monitor, and fences the master', async () => {
    const host = (await settle()).at(-1);
    await engine.run('docker compose kill monitor-5 monitor-6 monitor-7');
    const hasFenced = async () =>
      (await engine.run(`docker compose logs host-${host} 2>&1`)).includes('refuses writes');
    await eventually('the fence of the guard', hasFenced);
    await engine.run('docker compose start monitor-5 monitor-6 monitor-7');
    await settle();
  });

  it('keep their cluster and its data when a monitor is killed or replaced, and when all are re-created', async () => {
    await engine.run('docker compose kill monitor-5; docker compose start monitor-5');
    await engine.run(REPLACE);
    await settle();
    await engine.run('docker compose stop monitor-5 monitor-6 monitor-7');
    expect(await engine.run('docker compose logs --tail 5 monitor-7')).to.match(/"signal":"SIGTERM".*"msg":"stopping"/);
    await engine.run('docker compose down').catch(() => engine.run('docker compose down'));
    await engine.run(UP);
    await settle();
    const password = (await engine.run(PASSWORD)).trim();
    expect(await inside('redis-5', `redis-cli -a ${password} GET kept`)).to.equal('yes\n');
    expect(await engine.run('docker compose logs monitor-5 monitor-6 monitor-7')).not.to.match(/this will:/i);
  });

  it('are joined by a fourth with the token of ts invite, and then list it in their files', async () => {
    const [token = ''] = TOKEN.exec(await engine.run(INVITE)) ?? [];
    await engine.run(ADD.replace(TOKEN, token));
    await settle(4);
    await awaitPeers([5, 6, 7, 8]);
  });
});

function masterIn(table: string): string {
  return /^(\S+) +master /m.exec(table)?.[1] ?? '';
}
