import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { expect } from 'chai';
import { Redis } from 'ioredis';
import { parse, stringify } from 'yaml';
import type { GroupDocument } from '../../../src/api/group.js';
import { Site } from '../../kit/process/site.js';
import { failedWritesDuring } from '../../kit/process/strict-writer.js';
import { startRedis, type RedisProcess } from '../../kit/servers/redis-server.js';
import { waitFor } from '../../kit/wait-for.js';

const HOSTS = [1, 2, 3];
const PASSWORD = 'of the monitors';

describe('a running cluster', () => {
  const site = new Site();
  const caches: RedisProcess[] = [];
  const cache = (n: number): string => `${site.address(n)}:6380`;
  const get = async <T>(n: number, path: string) =>
    (await (await fetch(`http://${site.address(n)}:8379/api/v1/${path}`)).json()) as T;

  /** Changes the file of host n, and waits until its monitor has reloaded it. */
  async function reload(n: number, edit: (file: { groups: object[] }) => object): Promise<void> {
    const reloads = () => site.log(n).split('configuration reloaded').length;
    const before = reloads();
    writeFileSync(site.configFile(n), stringify(edit(parse(readFileSync(site.configFile(n), 'utf8')))));
    site.monitor(n).kill('SIGHUP');
    await waitFor('the reload', () => reloads() > before);
  }

  before(async () => {
    await site.startServers();
    for (const n of HOSTS) {
      const replicaOf = n === 1 ? {} : { replicaOf: { host: site.address(1), port: 6380 } };
      caches.push(await startRedis({ host: site.address(n), port: 6380, ...replicaOf }));
    }
    await site.startMonitors({ monitor: { password: PASSWORD }, group: { down_after: '5s' } });
    await site.settle();
    const isFormed = async (n: number) => {
      const { revision, hosts } = await site.configuration(n);
      return revision === 1 && hosts.every(({ is_live }) => is_live);
    };
    for (const n of HOSTS) await waitFor('revision 1', () => isFormed(n));
  });
  after(async () => {
    await site.close();
    await Promise.all(caches.map((server) => server.stop()));
  });

  it('gives a new replica_timeout to the master without a failed write', async () => {
    const failures = await failedWritesDuring(site.server(1), async () => {
      await site.run(2, 'config', 'set', 'replica_timeout', '7s');
      await waitFor('the new limit', async () =>
        (await site.server(1).cli('CONFIG', 'GET', 'min-replicas-max-lag')).endsWith('\n7'),
      );
    });
    expect(failures).to.deep.equal([]);
    await site.run(3, 'config', 'rollback', '1', '--yes');
  });

  describe('for a Sentinel client', () => {
    /** The reply, or the text of the error. */
    async function sentinel(n: number, words: string): Promise<unknown> {
      const client = new Redis({ host: site.address(n), port: 26_379, password: PASSWORD, enableReadyCheck: false });
      const reply = await client.call('SENTINEL', words.split(' ')).catch((error: Error) => error.message);
      client.disconnect();
      return reply;
    }

    const monitorCache = `MONITOR cache ${site.address(1)} 6380 2`;

    const awaitReplica = (port: number) =>
      waitFor('both replicas', async () => {
        const info = await caches[0]?.cli('INFO', 'replication');
        return [`.2,port=6380,state=online`, `.3,port=${port},state=online`].every((part) => info?.includes(part));
      });

    it('refuses a master whose replica announces the address of an unrelated server', async () => {
      const announce = async (port: number) => {
        await caches[2]?.cli('CONFIG', 'SET', 'replica-announce-port', String(port));
        await caches[2]?.cli('CLIENT', 'KILL', 'TYPE', 'master');
        await awaitReplica(port);
      };
      const stranger = await startRedis({ host: site.address(3), port: 6382 });
      caches.push(stranger);
      await announce(6382);
      expect(await sentinel(1, monitorCache)).to.include(':6382 as its replica, but no replica of it responds there');
      await announce(6380);
    });

    it("sends the password in a host's file to no server that the file does not list", async () => {
      const entry = { name: 'cache', servers: [`${site.address(3)}:6390`], auth: { password: 'of the cache' } };
      await reload(3, (file) => ({ ...file, groups: [...file.groups, entry] }));
      expect(await sentinel(3, monitorCache)).to.include(`quorate.yaml does not list ${cache(1)}`);
      expect(await sentinel(1, monitorCache)).to.match(/m3 .*: the password of cache would be sent to .* --force$/);
      await reload(3, (file) => ({ ...file, groups: file.groups.slice(0, 1) }));
    });
  });

  describe('with notification receivers', () => {
    const arrived: string[] = [];
    const server = createServer((request, response) => {
      void text(request).then((body) => {
        const signed = request.headers['quorate-signature'] === undefined ? '' : ' signed';
        arrived.push(`${request.url} ${JSON.parse(body).event}${signed}`);
        response.end();
      });
    });
    const webhook = (name: string) => ({
      name,
      type: 'webhook',
      url: `http://${site.address(1)}:8080/${name}-token`,
      events: ['request'],
    });
    const program = { name: 'hook', type: 'program', command: ['/bin/true'], events: ['master-changed'] };
    const receivers = () => [{ ...webhook('pager'), secret_file: join(site.dir, 'key') }, webhook('chat'), program];
    const awaitArrival = (line: string) => waitFor(line, () => arrived.includes(line));
    const awaitKinds = (...kinds: string[]) =>
      waitFor(
        `the findings "${kinds.join()}" on host 3`,
        async () => (await site.configuration(1)).hosts[2]?.findings.map(({ kind }) => kind).join() === kinds.join(),
      );

    before(async () => {
      writeFileSync(join(site.dir, 'key'), 'signing key', { mode: 0o600 });
      await once(server.listen(8080, site.address(1)), 'listening');
    });
    after(() => server.close().closeAllConnections());

    it('adds those of a file, and names a host that lacks their URLs', async () => {
      for (const n of [1, 2]) await reload(n, (file) => ({ ...file, notifications: receivers() }));
      const refused = await site.ts(1, 'config', 'apply', site.configFile(1));
      expect(refused.stderr).to.match(/m3 .*: notifications\.pager\.url: is missing.* systemctl reload quorated/);
      expect(await site.run(1, 'config', 'apply', site.configFile(1), '--force')).to.match(
        /On m3 .* cannot be sent to chat/,
      );
      await reload(3, (file) => ({ ...file, notifications: receivers().toReversed() }));
      await awaitKinds();
    });

    it('sends to each one, with the secret of the entry of the same name', async () => {
      await site.run(3, 'check', 'notifications');
      expect(arrived.filter((line) => line.includes(' test'))).to.have.members([
        '/pager-token test signed',
        '/chat-token test',
      ]);
      await site.ts(2, 'resume');
      await awaitArrival('/pager-token request signed');
      await awaitArrival('/chat-token request');
    });

    it('shares no URL, path or command', async () => {
      const document = await site.configuration(2);
      expect(document.configuration.notifications).to.deep.equal([
        { name: 'pager', type: 'webhook', events: ['request'] },
        { name: 'chat', type: 'webhook', events: ['request'] },
        { name: 'hook', type: 'program' },
      ]);
      expect(JSON.stringify(document)).to.not.match(/-token|\/bin\/true|secret_file/);
    });

    for (const [key, value, message] of [
      ['pager.url', 'http://127.0.0.1/', /pager\.url: is not a shared setting/],
      ['hook.events', '[request]', /hook\.events: is not a shared setting/],
      ['pager.type', 'syslog', /pager\.url: is missing/],
      ['chat.events', '[nothing]', /notifications\.chat\.events\[0]: is not an event/],
    ] as const) {
      it(`refuses ${key}: ${value}`, async () => {
        const { code, stderr } = await site.ts(2, 'config', 'set', `notifications.${key}`, value);
        expect(stderr).to.match(message);
        expect(code).to.equal(64);
      });
    }

    it('distributes the URL and the secret of one that no file lists, shows neither, and restores them', async () => {
      const add = ['add', 'receiver', 'ops', webhook('ops').url, '--secret-file', join(site.dir, 'key')];
      const outputs = [await site.run(2, ...add), await site.run(1, ...add)];
      expect(outputs[1]).to.include('Nothing to change');
      const { revision } = await site.configuration(1);
      await site.run(1, 'remove', 'receiver', 'ops');
      await site.run(1, 'config', 'rollback', String(revision));
      await site.run(3, 'check', 'notifications');
      expect(arrived).to.include('/ops-token test signed');
      for (const words of [
        'config history --json',
        'config show --json',
        'history --json',
        'request GET /api/v1/diagnosis',
      ])
        outputs.push(await site.run(3, ...words.split(' ')));
      expect([...outputs, ...HOSTS.map((n) => site.log(n))].join()).not.to.match(/ops-token|signing key/);
      expect((await site.ts(1, 'add', 'receiver', 'chat', 'http://127.0.0.1/')).stderr).to.include('has its URL');
      await site.run(1, 'remove', 'receiver', 'ops');
      const { revision: base_revision, configuration } = await site.configuration(1);
      const notifications = [...(configuration.notifications ?? []), { name: 'ops', type: 'webhook' }];
      const body = JSON.stringify({ base_revision, configuration: { ...configuration, notifications } });
      const anew = await site.ts(1, 'request', 'POST', '/api/v1/config/apply', '--data', body);
      expect(anew.stdout + anew.stderr).to.include('ops.url: is missing');
    });

    it('changes, removes and restores one while the monitors run', async () => {
      const namesOn = async (n: number) => {
        const { channels } = await get<{ channels: { channel: string }[] }>(n, 'groups/telemetry/notifications');
        return channels.map(({ channel }) => channel);
      };
      const { revision } = await site.configuration(1);
      await site.run(2, 'config', 'set', 'notifications.chat.events', '[master-changed]');
      await site.run(3, 'config', 'unset', 'notifications.pager');
      for (const n of HOSTS) expect(await namesOn(n)).to.deep.equal(['chat', 'hook']);
      await site.run(1, 'failover');
      await awaitArrival('/chat-token master-changed');
      await site.run(1, 'config', 'rollback', String(revision));
      for (const n of HOSTS) expect(await namesOn(n)).to.have.members(['pager', 'chat', 'hook']);
      await awaitKinds();
    });
  });

  describe('with a watched group', () => {
    const awaitState = (n: number, wanted: GroupDocument['state']) =>
      waitFor(wanted, async () => (await get<Partial<GroupDocument>>(n, 'groups/web')).state === wanted);

    it('adds it, changes its settings, and keeps it in a rollback', async () => {
      const rollback = ['config', 'rollback', String((await site.configuration(1)).revision), '--dry-run'];
      const servers = site.addresses.map((address) => `${address}:8379`).join(',');
      await site.run(1, 'add', 'group', 'web', '--engine', 'http', '--servers', servers, '--set', 'http.path=/missing');
      await awaitState(2, 'no-writes');
      await site.run(3, 'config', 'set', 'http.path', '/healthz', '--group', 'web');
      expect(await site.run(2, ...rollback)).not.to.include('groups.web');
      expect(await site.run(2, ...rollback, '--prune', '--force')).to.include('- groups.web');
      for (const n of HOSTS) await awaitState(n, 'ok');
    });
  });
});
