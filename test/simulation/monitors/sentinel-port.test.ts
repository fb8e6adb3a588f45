import { once } from 'node:events';
import { expect } from 'chai';
import { encodeCommand } from '../../../src/net/resp-codec/request-encoder.js';
import { pause } from '../../../src/platform/timers.js';
import type { SimulatedSite } from '../../../tools/simulator/whole/site.js';
import { explainFailure, openSite } from '../../kit/worlds/open-site.js';

const HOSTS = [1, 2, 3];
const PASSWORD = 'of the monitors';
const OK = '+OK\r\n';

describe('a cluster, for a Sentinel client,', () => {
  let site: SimulatedSite;
  const sentinel = (n: number, words: string) => site.sentinel(n, ['SENTINEL', ...words.split(' ')], PASSWORD);
  const fieldOf = (reply: string, name: string) => new RegExp(`\n${name}\r\n.*\r\n(.*)`).exec(reply)?.[1] ?? '';

  /** Subscribes on host 3 for this time. @returns the messages, as `channel payload` */
  const subscribe = (pattern: string, forMs: number) =>
    site.cluster.runClient(3, async (timers, tcp) => {
      const socket = tcp.connect({ host: site.address(3), port: 26_379 });
      let received = '';
      socket.on('data', (bytes) => (received += String(bytes)));
      await once(socket, 'connect');
      socket.write(encodeCommand(['AUTH', PASSWORD]));
      socket.write(encodeCommand(['PSUBSCRIBE', pattern]));
      await pause(timers, forMs);
      return [...received.matchAll(/^(\S+)\r\n.*\r\n(master .*)/gm)].map(
        ([, channel, payload]) => `${channel} ${payload}`,
      );
    });

  before(async () => {
    site = await openSite();
    site.startServers(HOSTS, 6380);
    await site.form(HOSTS, { monitor: { password: PASSWORD }, group: { down_after: '5s' } });
  });
  explainFailure(() => site);
  after(() => site.close());

  it('applies the options of SET as one revision, however many monitors are told', async () => {
    const published = subscribe('+set', 2000);
    const options = 'down-after-milliseconds 4500 failover-timeout 60000 PARALLEL-SYNCS 1';
    for (const n of HOSTS) expect(await sentinel(n, `SET telemetry ${options}`)).to.equal(OK);
    const { revision, history } = await site.configuration(3);
    expect(revision).to.equal(2);
    expect(history.at(-1)).to.deep.include({
      reason: 'SENTINEL SET',
      changes: [
        { path: ['groups', 'telemetry', 'down_after'], before: '5s', after: '4500ms' },
        { path: ['groups', 'telemetry', 'parallel_syncs'], after: 1 },
      ],
    });
    expect(fieldOf(await sentinel(2, 'MASTER telemetry'), 'down-after-milliseconds')).to.equal('4500');
    expect(await published).to.deep.equal([
      '+set master telemetry 10.0.0.1 6379 down-after-milliseconds 4500',
      '+set master telemetry 10.0.0.1 6379 parallel-syncs 1',
    ]);
  });

  it('refuses a FAILOVER with a loss, which the client could not confirm', async () => {
    site.cluster.servers.cautions = [{ text: 'the slot cdc is lost', isLoss: true }];
    const reply = await sentinel(2, 'FAILOVER telemetry');
    site.cluster.servers.cautions = [];
    expect([/^-.*the slot cdc is lost/.test(reply), await site.masterOf(2)], reply).to.deep.equal([true, 1]);
  });

  it('keeps both of two options that are set at the same time', async () => {
    const replies = [sentinel(1, 'SET telemetry quorum 2'), sentinel(2, 'SET telemetry parallel-syncs 2')];
    expect(await Promise.all(replies)).to.deep.equal([OK, OK]);
    expect((await site.configuration(3)).configuration.groups[0]).to.include({ quorum: 2, parallel_syncs: 2 });
  });

  for (const [words, reply] of [
    ['SET telemetry parallel-syncs 3 quorum 4', /^-ERR groups\.telemetry\.quorum: is larger than the number of voters/],
    ['SET telemetry parallel-syncs 3 auth-pass x', /^-ERR .* is denied .* auth\.password_file/],
    ['MONITOR cache 10.0.0.2 6380 2', /^-ERR \S+ is a replica of 10\.0\.0\.1:6380\. Name the master/],
    ['MONITOR cache 10.0.0.1 6381 2', /^-ERR \S+ does not respond/],
    ['MONITOR cache 10.0.0.1 6379 2', /^-ERR groups\.cache\.servers\[0]: is already listed/],
    ['MONITOR ca/che 10.0.0.1 6380 2', /^-ERR .* is not a name/],
  ] as const) {
    it(`refuses ${words}, and changes nothing`, async () => {
      const { revision } = await site.configuration(2);
      expect(await sentinel(2, words)).to.match(reply);
      expect((await site.configuration(2)).revision).to.equal(revision);
    });
  }

  it('adds a master with its replicas, and removes it, however many monitors are told', async () => {
    const published = subscribe('?monitor', 20_000);
    const expectOneRevision = async (words: string): Promise<void> => {
      const { revision } = await site.configuration(1);
      for (const n of HOSTS) expect(await sentinel(n, words), `monitor ${n}`).to.equal(OK);
      expect((await site.configuration(1)).revision).to.equal(revision + 1);
    };
    await expectOneRevision('MONITOR cache 10.0.0.1 6380 2');
    expect((await site.configuration(2)).configuration.groups[1]).to.deep.equal({
      name: 'cache',
      engine: 'redis',
      servers: HOSTS.map((n) => site.server(n, 6380).id),
    });
    await site.settle(HOSTS, 'cache');
    expect(await sentinel(3, 'GET-MASTER-ADDR-BY-NAME cache')).to.equal('*2\r\n$8\r\n10.0.0.1\r\n$4\r\n6380\r\n');
    await expectOneRevision('REMOVE cache');
    expect(await sentinel(2, 'MASTER cache')).to.equal('-ERR No such master with that name\r\n');
    expect(site.server(1, 6380).isWritable).to.equal(true);
    expect(await published).to.deep.equal([
      '+monitor master cache ? 0 quorum 2',
      '-monitor master cache 10.0.0.1 6380',
    ]);
  });

  // redis-py (4.3, `discover_master`) asks for all masters, and uses the one of its group unless it is down.
  it('lists a new master in SENTINEL MASTERS only when that master accepts writes', async () => {
    const follow = async (n: number): Promise<void> => {
      for (let writes = 0; writes < 20; await site.cluster.clock.sleep(1)) {
        const reply = await sentinel(n, 'MASTERS');
        const flags = fieldOf(reply, 'flags');
        const server = site.cluster.servers.find(`${fieldOf(reply, 'ip')}:6379`);
        if (!flags.includes('master') || /[so]_down/.test(flags) || server?.isUp !== true) continue;
        expect(server.isWritable, `${server.id}, which monitor ${n} names`).to.equal(true);
        writes += 1;
      }
    };
    site.cluster.servers.kill(site.server(1));
    await Promise.all(HOSTS.map(follow));
  });
});
