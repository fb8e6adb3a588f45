import { expect } from 'chai';
import { serverId, type MonitorSnapshot } from '../../../../sentinel/index.js';
import type { Answer, RefusalCode } from '../../../../src/texts/refusals.js';
import { groupSnapshot, monitorSnapshot, SELF, serverSnapshot } from './loopback-cluster.js';
import { useTestServer } from './test-server.js';
import type { WireClient } from './wire-client.js';

/** Converts a flat array of bulk strings to an object. Fails if a value has another type. */
function fieldsOf(reply: string): Record<string, string> {
  const parts = reply.split('\r\n').slice(1, -1);
  const texts = parts.filter((_, place) => place % 2 === 1);
  expect(parts.filter((_, place) => place % 2 === 0).every((head) => /^\$[0-9]+$/.test(head))).to.equal(true);
  return Object.fromEntries(texts.flatMap((text, place) => (place % 2 === 0 ? [[text, texts[place + 1] ?? '']] : [])));
}

const MASTER = serverId('127.0.0.5:6379');

function lostMaster() {
  return [
    serverSnapshot(
      MASTER,
      { role: 'master', isSdown: true, isOdown: true, sdownForMs: 900, answeredAgoMs: 2000.7 },
      { role: 'master', evidence: 'refused' },
    ),
    serverSnapshot('127.0.0.6:6379', { isLinked: false }, { follows: MASTER }),
    serverSnapshot('127.0.0.7:6379', { isSdown: true, sdownForMs: 50 }, { evidence: 'silent', follows: null }),
  ];
}

/** This monitor, and two others with these changes. */
function monitorsWith(second: Partial<MonitorSnapshot>, third: Partial<MonitorSnapshot>) {
  return [monitorSnapshot(SELF), monitorSnapshot('127.0.0.6:26379', second), monitorSnapshot('127.0.0.7:26379', third)];
}

describe('resp/sentinel-commands', () => {
  const bed = useTestServer();
  let client: WireClient;
  beforeEach(async () => {
    client = await bed.client();
  });

  it('GET-MASTER-ADDR-BY-NAME names the old master while a failover has not ended', async () => {
    bed.supervisor.emitEvent('telemetry', { kind: 'masterDown', server: MASTER, agreeing: 2, quorum: 2 });
    expect(await client.ask('SENTINEL', 'GET-MASTER-ADDR-BY-NAME', 'telemetry')).to.include('127.0.0.5');
    expect(await client.ask('PING')).to.equal('+PONG\r\n');
  });

  it('names every member by its announced host', async () => {
    Object.assign(bed.supervisor, { announce: (host: string) => `pod-${host.at(-1)}` });
    for (const word of ['GET-MASTER-ADDR-BY-NAME', 'MASTER', 'REPLICAS'])
      expect(await client.ask('SENTINEL', word, 'telemetry'))
        .to.include('pod-5')
        .and.not.to.include('127.0.0.');
    expect(await client.ask('SENTINEL', 'SENTINELS', 'telemetry')).to.include('pod-7');
    expect(await client.ask('INFO', 'sentinel')).to.include('address=pod-5:6379');
  });

  it('MASTERS and INFO list hundreds of groups', async () => {
    const names = Array.from({ length: 300 }, (_, n) => `g${n}`);
    const settings = bed.supervisor.settings('telemetry');
    bed.supervisor.settings = () => settings;
    bed.supervisor.snapshots = names.map((group) => groupSnapshot({ group }));
    const reply = await client.ask('SENTINEL', 'MASTERS');
    expect(reply).to.match(/^\*300\r\n\*40\r\n/);
    expect([...reply.matchAll(/\nname\r\n\$\d+\r\n(\w+)/g)].map(([, name]) => name)).to.deep.equal(names);
    expect(await client.ask('INFO')).to.match(/sentinel_masters:300\r\n[^]*\r\nmaster299:name=g299,status=ok,/);
  });

  it('a healthy master has 20 fields, and the number of other Sentinels is the 17th', async () => {
    const reply = await client.ask('SENTINEL', 'MASTER', 'telemetry');
    expect(reply.startsWith('*40\r\n')).to.equal(true);
    const fields = fieldsOf(reply);
    expect(Object.entries(fields)[16]).to.deep.equal(['num-other-sentinels', '2']);
    expect(fields).to.include({ name: 'telemetry', ip: '127.0.0.5', port: '6379', flags: 'master', quorum: '2' });
    expect(fields).to.include({
      'role-reported': 'master',
      'config-epoch': '3',
      'num-slaves': '2',
      'last-ping-sent': '0',
    });
    await client.ask('HELLO', '3');
    expect(await client.ask('SENTINEL', 'MASTER', 'telemetry')).to.match(/^%20\r\n/);
    expect(await client.ask('SENTINEL', 'MASTERS')).to.match(/^\*1\r\n%20\r\n/);
  });

  for (const words of [['PRIMARY', 'telemetry'], ['PRIMARIES'], ['GET-PRIMARY-ADDR-BY-NAME', 'telemetry']]) {
    it(`Valkey's ${words[0]} has the reply of the command for masters`, async () => {
      const older = words.map((word) => word.replace('PRIMARY', 'MASTER').replace('PRIMARIES', 'MASTERS'));
      const ask = async (args: readonly string[]) =>
        (await client.ask('SENTINEL', ...args)).replace(/role-reported-time\r\n\$\d+\r\n\d+/, '');
      expect(await ask(words))
        .to.include('127.0.0.5')
        .and.equal(await ask(older));
    });
  }

  it('a failed master has the optional fields in the right positions', async () => {
    const target = serverId('127.0.0.6:6379');
    bed.supervisor.snapshots = [groupSnapshot({ servers: lostMaster(), phase: 'promoting', target })];
    const fields = fieldsOf(await client.ask('SENTINEL', 'MASTER', 'telemetry'));
    expect(Object.keys(fields).slice(4, 13)).to.deep.equal([
      'flags',
      'link-pending-commands',
      'link-refcount',
      'failover-state',
      'last-ping-sent',
      'last-ok-ping-reply',
      'last-ping-reply',
      's-down-time',
      'o-down-time',
    ]);
    expect(fields).to.include({
      flags: 's_down,o_down,master,disconnected,failover_in_progress',
      'last-ping-sent': '2000',
    });
  });

  it('a new master appears in replies only once it accepts writes', async () => {
    const [next, former] = [serverId('127.0.0.6:6379'), MASTER];
    bed.supervisor.snapshots = [groupSnapshot({ servers: lostMaster(), master: next, clientMaster: former })];
    const fields = fieldsOf(await client.ask('SENTINEL', 'MASTER', 'telemetry'));
    expect(fields).to.include({ ip: '127.0.0.5', flags: 's_down,o_down,master,disconnected' });
    expect(await client.ask('SENTINEL', 'MASTERS')).to.include('\r\n127.0.0.5\r\n');
    expect(await client.ask('INFO', 'sentinel')).to.include('status=odown,address=127.0.0.5:6379,');
    expect(await client.ask('SENTINEL', 'REPLICAS', 'telemetry')).to.match(/^\*2\r\n[^]*127\.0\.0\.6/);
    bed.supervisor.snapshots = [groupSnapshot({ servers: lostMaster(), master: next, clientMaster: next })];
    expect(fieldsOf(await client.ask('SENTINEL', 'MASTER', 'telemetry'))).to.include({ ip: '127.0.0.6' });
  });

  it('replicas are named by their address', async () => {
    bed.supervisor.snapshots = [groupSnapshot({ servers: lostMaster(), target: serverId('127.0.0.6:6379') })];
    const reply = await client.ask('SENTINEL', 'SLAVES', 'telemetry');
    const [, second = '', third = ''] = reply.split(/\*4[0-9]\r\n/);
    const [linkless, silent] = [fieldsOf(`*\r\n${second}`), fieldsOf(`*\r\n${third}`)];
    expect(linkless).to.include({ name: '127.0.0.6:6379', flags: 'slave,promoted', 'master-link-status': 'err' });
    expect(linkless).to.include({ 'master-host': '127.0.0.5', 'master-port': '6379', 'master-link-down-time': '900' });
    expect(silent).to.include({ flags: 's_down,slave', 'master-host': '?', 'master-port': '0', 's-down-time': '50' });
    expect(silent).to.include({ 'link-pending-commands': '1', 'slave-repl-offset': '1400', 'slave-priority': '100' });
  });

  it('other monitors are named by their run ID, and one without a link counts as down', async () => {
    const monitors = monitorsWith({}, { isLive: false, heardAgoMs: 7000, votedFor: null, promised: null });
    bed.supervisor.snapshots = [groupSnapshot({ monitors })];
    const reply = await client.ask('SENTINEL', 'SENTINELS', 'telemetry');
    const [, live = '', dead = ''] = reply.split(/\*(?:28|30)\r\n/);
    expect(fieldsOf(`*\r\n${live}`)).to.include({
      name: 'b'.repeat(40),
      flags: 'sentinel',
      'voted-leader': 'a'.repeat(40),
      'voted-leader-epoch': '3',
    });
    expect(fieldsOf(`*\r\n${dead}`)).to.include({
      name: '127.0.0.7:26379',
      runid: '',
      flags: 's_down,sentinel,disconnected',
      's-down-time': '2000',
      'last-hello-message': '7000',
      'voted-leader': '?',
    });
  });

  it('without a master, no reply names one', async () => {
    bed.supervisor.snapshots = [groupSnapshot({ master: null, phase: 'unsettled' })];
    expect(await client.ask('SENTINEL', 'MASTERS')).to.equal('*0\r\n');
    expect(await client.ask('SENTINEL', 'REPLICAS', 'telemetry')).to.equal('*0\r\n');
    expect(await client.ask('SENTINEL', 'GET-MASTER-ADDR-BY-NAME', 'telemetry')).to.equal('*-1\r\n');
    expect(await client.ask('SENTINEL', 'MASTER', 'telemetry')).to.match(/^-ERR This group has no known master yet/);
    expect(await client.ask('INFO', 'sentinel')).to.include('status=odown,address=?:0,slaves=3,sentinels=3');
  });

  it('a master that does not accept writes yet is not announced to clients', async () => {
    bed.supervisor.snapshots = [groupSnapshot({ clientMaster: null })];
    expect(await client.ask('SENTINEL', 'GET-MASTER-ADDR-BY-NAME', 'telemetry')).to.equal('*-1\r\n');
    const former = serverId('127.0.0.6:6379');
    bed.supervisor.snapshots = [groupSnapshot({ clientMaster: former })];
    expect(await client.ask('SENTINEL', 'GET-MASTER-ADDR-BY-NAME', 'telemetry')).to.include('127.0.0.6');
  });

  it('an IPv6 address is shown without brackets', async () => {
    const master = serverSnapshot('[fd00::5]:6379', { role: 'master' }, { role: 'master' });
    bed.supervisor.snapshots = [groupSnapshot({ servers: [master], master: master.server })];
    expect(await client.ask('SENTINEL', 'GET-MASTER-ADDR-BY-NAME', 'telemetry')).to.equal(
      '*2\r\n$7\r\nfd00::5\r\n$4\r\n6379\r\n',
    );
    expect(await client.ask('SENTINEL', 'IS-MASTER-DOWN-BY-ADDR', 'fd00::5', '6379', '0', '*')).to.include(':0');
  });

  it('a master that is down is reported to Redis Sentinels, but not in TILT', async () => {
    bed.supervisor.snapshots = [groupSnapshot({ servers: lostMaster() })];
    const ask = (): Promise<string> => client.ask('SENTINEL', 'is-master-down-by-addr', '127.0.0.5', '6379', '7', '*');
    expect(await ask()).to.equal('*3\r\n:1\r\n$1\r\n*\r\n:0\r\n');
    bed.supervisor.emitEvent('telemetry', { kind: 'monitorPaused', pauseMs: 3000 });
    expect(await ask()).to.equal('*3\r\n:0\r\n$1\r\n*\r\n:0\r\n');
  });

  const dead = { isLive: false, heardAgoMs: 9000 };
  const QUORUM: readonly [title: string, quorum: number, monitors: MonitorSnapshot[], reply: string][] = [
    [
      'too few for the quorum',
      3,
      monitorsWith({}, dead),
      '-NOQUORUM 2 usable Sentinels. Not enough available Sentinels to reach the specified quorum for this master\r\n',
    ],
    [
      'too few for the majority',
      1,
      monitorsWith(dead, dead),
      '-NOQUORUM 1 usable Sentinels. Not enough available Sentinels to reach the majority and authorize a failover\r\n',
    ],
    [
      'too few for both, one because it cannot vote',
      2,
      monitorsWith({ muted: { kind: 'diskFailed', reason: 'disk' } }, dead),
      '-NOQUORUM 1 usable Sentinels. Not enough available Sentinels to reach the specified quorum for this master. Not enough available Sentinels to reach the majority and authorize a failover\r\n',
    ],
  ];
  for (const [title, quorum, monitors, reply] of QUORUM) {
    it(`CKQUORUM: ${title}`, async () => {
      bed.supervisor.snapshots = [groupSnapshot({ quorum, monitors })];
      expect(await client.ask('SENTINEL', 'CKQUORUM', 'telemetry')).to.equal(reply);
    });
  }

  const FAILOVERS: readonly [code: RefusalCode, reply: string][] = [
    ['E_BUSY', '-INPROG Failover already in progress\r\n'],
    ['E_NO_REPLICA', '-NOGOODSLAVE No suitable replica to promote: because\r\n'],
    ['E_NOT_ELIGIBLE', '-NOGOODSLAVE No suitable replica to promote: because\r\n'],
    ['E_NO_QUORUM', '-ERR because\r\n'],
  ];
  for (const [code, reply] of FAILOVERS) {
    it(`FAILOVER replies ${reply.trim()}`, async () => {
      bed.supervisor.answer = { isDone: false, code, text: 'because' };
      expect(await client.ask('SENTINEL', 'FAILOVER', 'telemetry')).to.equal(reply);
      expect(bed.supervisor.requests).to.deep.equal([
        { group: 'telemetry', change: { kind: 'failover', acceptLossBytes: 0 } },
      ]);
    });
  }

  it('replies keep their order during a failover', async () => {
    let finish: (answer: Answer) => void = () => undefined;
    bed.supervisor.answer = new Promise((resolve) => {
      finish = resolve;
    });
    client.write('PING 1\r\nSENTINEL FAILOVER telemetry\r\nPING 2\r\n');
    expect(await client.take('$1\r\n1\r\n')).to.equal('$1\r\n1\r\n');
    const other = await bed.client();
    expect(await other.ask('PING')).to.equal('+PONG\r\n');
    finish({ isDone: true, text: '' });
    expect(await client.take('+OK\r\n$1\r\n2\r\n')).to.equal('+OK\r\n$1\r\n2\r\n');
  });

  it('a request that fails with an unexpected error gets a reply', async () => {
    bed.supervisor.request = () => Promise.reject(new Error('broken'));
    expect(await client.ask('SENTINEL', 'FAILOVER', 'telemetry')).to.match(/^-ERR Internal error/);
  });
});
