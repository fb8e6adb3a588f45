import { expect } from 'chai';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { Redis } from 'ioredis';
import { startSentinel, type RealSentinel } from '../../kit/servers/redis-sentinel.js';
import { freshHost } from '../../kit/servers/loopback.js';
import { stopAllRedis, freshRedis, freshReplica, type RedisProcess } from '../../kit/servers/redis-server.js';
import { runCommand } from '../../kit/run-command.js';
import { waitFor } from '../../kit/wait-for.js';
import { groupSnapshot, monitorSnapshot, SELF, serverSnapshot } from '../../unit/ports/resp/loopback-cluster.js';
import { PASSWORD, startTestServer, type TestServer } from '../../unit/ports/resp/test-server.js';

const GROUP = 'telemetry';

/** The state of the servers that really run. There is only one monitor, because clients connect to all monitors in the answer. */
function snapshotOf(master: RedisProcess, replica: RedisProcess) {
  return groupSnapshot({
    master: master.id,
    monitors: [monitorSnapshot(SELF)],
    servers: [
      serverSnapshot(master.id, { role: 'master' }, { role: 'master' }),
      serverSnapshot(replica.id, {}, { follows: master.id }),
    ],
  });
}

describe('resp/server with real clients', () => {
  let bed: TestServer;
  let master: RedisProcess;
  let replica: RedisProcess;
  before(async () => {
    bed = await startTestServer();
    master = await freshRedis();
    replica = await freshReplica(master);
    bed.supervisor.snapshots = [snapshotOf(master, replica)];
  });
  after(async () => {
    await stopAllRedis();
    await bed.close();
  });

  const cli = (...args: string[]): Promise<string> => runCommand('redis-cli', ['-p', String(bed.server.port), ...args]);

  for (const role of ['master', 'slave'] as const) {
    it(`ioredis finds the ${role}`, async () => {
      const client = new Redis({ sentinels: [{ host: '127.0.0.1', port: bed.server.port }], name: GROUP, role });
      try {
        const info = await client.info('server');
        const wanted = role === 'master' ? master : replica;
        expect(info).to.include(`process_id:${wanted.pid}`);
      } finally {
        client.disconnect();
      }
    });
  }

  it('ioredis moves to the new master on +switch-master', async () => {
    const client = new Redis({
      sentinels: [{ host: '127.0.0.1', port: bed.server.port }],
      name: GROUP,
      failoverDetector: true,
    });
    try {
      await client.ping();
      await waitFor('ioredis subscribed to events', async () =>
        (await cli('-a', PASSWORD, '--no-auth-warning', 'CLIENT', 'LIST', 'TYPE', 'pubsub')).includes('id='),
      );
      await replica.cli('REPLICAOF', 'NO', 'ONE');
      bed.supervisor.snapshots = [snapshotOf(replica, master)];
      bed.supervisor.emitEvent('telemetry', { kind: 'masterChanged', former: master.id, master: replica.id });
      await waitFor('ioredis talks to the new master', async () =>
        (await client.info('server')).includes(`process_id:${replica.pid}`),
      );
    } finally {
      client.disconnect();
      await replica.cli('REPLICAOF', master.host, String(master.port));
      bed.supervisor.snapshots = [snapshotOf(master, replica)];
    }
  });

  it('redis-cli shows the masters', async () => {
    const lines = (await cli('SENTINEL', 'MASTERS')).split('\n');
    expect(lines.slice(0, 6)).to.deep.equal(['name', GROUP, 'ip', master.host, 'port', '6379']);
    expect(await cli('-3', 'SENTINEL', 'MASTERS')).to.include('quorum');
  });

  it('redis-cli starts its prompt and shows the address', async () => {
    const child = spawn('redis-cli', ['-p', String(bed.server.port)], { stdio: ['pipe', 'pipe', 'ignore'] });
    const output: string[] = [];
    child.stdout.setEncoding('utf8').on('data', (text: string) => void output.push(text));
    child.stdin.end(`SENTINEL get-master-addr-by-name ${GROUP}\nQUIT\n`);
    await once(child, 'close');
    expect(output.join('')).to.include(master.host);
  });

  describe('beside a redis-sentinel', () => {
    const host = freshHost();
    let sentinel: RealSentinel;
    before(async () => {
      sentinel = await startSentinel(host, 26_379, [`sentinel monitor ${GROUP} ${master.host} ${master.port} 2`]);
      await waitFor('redis-sentinel found the replica', async () => {
        const flags = await sentinel.cli('SENTINEL', 'REPLICAS', GROUP);
        return flags.includes('\nslave\n') && flags.includes('\nok\n');
      });
    });
    after(() => sentinel.stop());

    for (const what of ['MASTER', 'REPLICAS']) {
      it(`SENTINEL ${what} has the same fields in the same order`, async () => {
        const theirs = fieldNames(await sentinel.cli('SENTINEL', what, GROUP));
        expect(fieldNames(await cli('SENTINEL', what, GROUP))).to.deep.equal(theirs);
        expect(theirs.length).to.equal(what === 'MASTER' ? 20 : 21);
      });
    }

    it('SENTINEL SENTINELS has the same fields in the same order', async () => {
      bed.supervisor.snapshots = [{ ...snapshotOf(master, replica), monitors: [monitorSnapshot('127.0.0.6:26379')] }];
      await sentinel.cli('PUBLISH', '__sentinel__:hello', helloOf(host, master));
      const theirs = fieldNames(await sentinel.cli('SENTINEL', 'SENTINELS', GROUP));
      expect(fieldNames(await cli('SENTINEL', 'SENTINELS', GROUP))).to.deep.equal(theirs);
      expect(theirs).to.have.length(14);
    });

    const SAME: readonly (readonly string[])[] = [
      ['SENTINEL', 'GET-MASTER-ADDR-BY-NAME', GROUP],
      ['SENTINEL', 'MASTER', 'nobody'],
      ['SENTINEL', 'NOPE'],
      ['SENTINEL', 'MASTER'],
      ['NOPE', 'a', 'b'],
      ['ROLE'],
      ['PING', 'a', 'b'],
      ['PUBLISH', 'a', 'b'],
      ['CLIENT', 'SETNAME', 'a b'],
      ['CLIENT', 'KILL', 'TYPE', 'x'],
      ['HELLO', '9'],
      ['HELLO', '3', 'FOO'],
      ['ACL', 'WHOAMI'],
      ['COMMAND', 'COUNT'],
      ['SENTINEL', 'IS-MASTER-DOWN-BY-ADDR', '127.0.0.1', '1', 'x', '*'],
      ['SENTINEL', 'SIMULATE-FAILURE', 'x'],
    ];
    it('AUTH has the same answer if no password is set', async () => {
      const open = await startTestServer({ password: null });
      try {
        const answer = await runCommand('redis-cli', ['-p', String(open.server.port), 'AUTH', 'x']);
        expect(answer).to.equal(await sentinel.cli('AUTH', 'x'));
      } finally {
        await open.close();
      }
    });

    for (const words of SAME) {
      it(`${words.join(' ')} has the same answer`, async () => {
        expect(await cli('-a', PASSWORD, '--no-auth-warning', ...words)).to.equal(await sentinel.cli(...words));
      });
    }
  });
});

/** redis-cli prints names and values on alternate lines. */
function fieldNames(reply: string): string[] {
  const lines = reply.trimEnd().split('\n');
  return lines.filter((_, place) => place % 2 === 0);
}

/** The hello of a Sentinel that does not exist. */
function helloOf(host: string, master: RedisProcess): string {
  return [host, 26380, 'f'.repeat(40), 0, GROUP, master.host, master.port, 0].join(',');
}
