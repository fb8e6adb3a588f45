import { expect } from 'chai';
import { confLines } from '../../../../../src/monitor/drop-in/sentinel-conf/lines.js';
import { parseSentinelConf } from '../../../../../src/monitor/drop-in/sentinel-conf/parse.js';
import { toMonitorConfig } from '../../../../../src/monitor/drop-in/sentinel-conf/to-monitor-config.js';

const surroundings = {
  workingDirectory: '/work',
  directoryFault: () => null,
  isExecutable: () => true,
  addressOf: () => null,
};

const configOf = (text: string) =>
  toMonitorConfig(parseSentinelConf(confLines(text, []), surroundings), {
    hostName: 'ts01',
    localAddress: '10.0.0.9',
  });

const MONITOR = 'sentinel monitor m 10.0.0.5 6379 2\n';

describe('toMonitorConfig', () => {
  it('makes a monitor that discovers its servers and peers', () => {
    const config = configOf(
      `port 5000\ndir /data\n${MONITOR}sentinel known-replica m 10.0.0.6 6379\n` +
        `sentinel known-sentinel m 10.0.0.6 5001 ${'b'.repeat(40)}\nsentinel auth-pass m pw\nsentinel myid ${'a'.repeat(40)}\n`,
    );
    expect(config).to.deep.include({
      name: 'ts01',
      monitor: '10.0.0.9:5000',
      listen: ['*'],
      httpPort: null,
      stateFile: '/data/quorate-5000.state',
      lockFile: '/data/quorate-5000.lock',
      peers: ['10.0.0.6:5001'],
      runId: 'a'.repeat(40),
      sentinelAuth: null,
    });
    expect(config.groups).to.deep.equal([
      {
        name: 'm',
        engine: 'redis',
        servers: ['10.0.0.5:6379', '10.0.0.6:6379'],
        voters: ['10.0.0.9:5000', '10.0.0.6:5001'],
        quorum: 2,
        downAfterMs: 30_000,
        rebootAfterMs: 300_000,
        maxLagBytes: Number.MAX_SAFE_INTEGER,
        switchoverTimeoutMs: 2000,
        lease: null,
        minHealthyReplicas: 0,
        engineKeys: { replica_timeout: 10_000 },
        actionTimeoutMs: 1000,
        hasVirtualAddress: false,
        virtualAddresses: [],
        addressMode: 'quorate',
        virtualAddressConflict: 'refuse',
        addressHooks: null,
        keepalived: null,
        parallelSyncs: 1,
        failoverTimeoutMs: 180_000,
        isWatched: false,
        discovers: true,
        auth: { user: null, password: 'pw' },
        tls: null,
      },
    ]);
  });

  it('uses the announced address, otherwise a bound one, otherwise that of the host', () => {
    expect(configOf('bind 127.0.0.5\nsentinel announce-ip 10.1.1.1\nsentinel announce-port 7\n').monitor).to.equal(
      '10.1.1.1:7',
    );
    expect(configOf('bind 0.0.0.0 127.0.0.5\n').monitor).to.equal('127.0.0.5:26379');
    expect(configOf('bind -::* *\n')).to.deep.include({ monitor: '10.0.0.9:26379', listen: ['*'] });
    expect(configOf('bind ::1\n').monitor).to.equal('[::1]:26379');
  });

  it('is not its own peer', () => {
    const text = `bind 127.0.0.5\n${MONITOR}sentinel known-sentinel m 127.0.0.5 26379 ${'a'.repeat(40)}\n`;
    expect(configOf(text).peers).to.deep.equal([]);
    expect(configOf(text).groups[0]?.voters).to.deep.equal(['127.0.0.5:26379']);
  });

  it('replaces numbers that a Sentinel accepts but that make no sense', () => {
    const group = configOf(`${MONITOR}sentinel parallel-syncs m -3\nsentinel master-reboot-down-after-period m 5\n`)
      .groups[0];
    expect(group).to.include({ parallelSyncs: 1, rebootAfterMs: 30_000 });
  });

  for (const [title, lines, isWarned] of [
    ['warns that everybody may command it without a password', '', true],
    ['warns of that also if only one of its addresses is open', 'bind 127.0.0.1 10.0.0.9\n', true],
    ['warns of that if everybody may link as a monitor', 'requirepass pw\n', true],
    ['does not warn of that with both passwords', 'requirepass pw\nsentinel auth-pass m pw\n', false],
    ['does not warn of that if only this host reaches it', 'bind 127.0.0.1 ::1\n', false],
  ] as const) {
    it(title, () => {
      const warnings = configOf(`${MONITOR}${lines}`).warnings.filter((text) => text.includes('everybody'));
      expect(warnings).to.have.length(isWarned ? 1 : 0);
    });
  }
});
