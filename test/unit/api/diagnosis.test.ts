import { expect } from 'chai';
import { monitorId, serverId } from '../../../sentinel/index.js';
import { peerReach } from '../../../src/api/check.js';
import { createDiagnosis } from '../../../src/api/diagnosis.js';
import type { LinkState } from '../../../src/net/peers/peer.js';
import type { HostView } from '../../../src/host/preflight/host-view.js';
import type { Survey } from '../../../src/host/preflight/survey.js';
import { createFakeSupervisor } from '../../kit/monitor/fake-supervisor.js';
import { NOW_UNIX_MS, sampleServer, sampleView, sampleSnapshot } from '../../kit/monitor/sample-snapshot.js';
import { createManualTimers } from '../../kit/manual-timers.js';
import { fakeHost } from '../host/preflight/fake-host.js';
import { loadText } from '../config/load-text.js';

const CONFIG = loadText(
  `monitor: { address: 10.0.0.5, peers: [10.0.0.6, 10.0.0.7], secret_file: secret }
groups: [{ name: telemetry, servers: [10.0.0.5, 10.0.0.6, 10.0.0.7] }]`,
);
const REFUSED: LinkState = {
  isCaller: true,
  linkedForMs: null,
  failure: { problem: 'the secrets differ', hint: 'compare them' },
};

const SURVEY: Survey = {
  fsyncMs: async () => 1.26,
  machine: async () => 'a hash',
  portState: async ({ port }) => (port === 4369 ? 'silent' : 'open'),
  isPersistent: async () => true,
  certificateEndMs: async () => null,
};

describe('the self-diagnosis', () => {
  const self = monitorId('10.0.0.5:26379');
  const diagnose = (
    host: Partial<HostView> = {},
    { timers = createManualTimers(), supervisor = createFakeSupervisor(), survey = SURVEY } = {},
  ) =>
    createDiagnosis({
      config: () => CONFIG,
      supervisor,
      links: {
        stateOf: (peer) =>
          peer.startsWith('10.0.0.6') ? REFUSED : { isCaller: true, linkedForMs: 50_000, failure: null },
      },
      host: fakeHost(host),
      survey,
      roundTripMs: () => 3.4,
      secrets: () => ['sixteen characters and more'],
      certificate: () => null,
      lastLines: () => ['{}'],
      timers,
      nowUnixMs: () => NOW_UNIX_MS,
    });

  it('includes its links, with the reason where one is missing', async () => {
    const { links, has_secret, findings } = await diagnose().check(sampleSnapshot());
    expect(links.map(({ monitor, connected_seconds, problem }) => [monitor, connected_seconds, problem])).to.deep.equal(
      [
        ['10.0.0.6:26379', null, 'the secrets differ'],
        ['10.0.0.7:26379', 50, null],
      ],
    );
    expect([has_secret, findings]).to.deep.equal([true, []]);
  });

  for (const [what, view, problem] of [
    ['answers', {}, null],
    ['is fenced', { evidence: 'fenced' }, null],
    ['refuses connections', { evidence: 'refused' }, 'connection refused'],
    ['is silent', { evidence: 'silent' }, 'not responding'],
    ['has never answered', { answeredAgoMs: null }, 'not responding'],
    ['refuses the password', { fault: 'wrong-password', faultDetail: 'WRONGPASS' }, 'WRONGPASS'],
  ] as const) {
    it(`reports the reachability of a server that ${what}`, async () => {
      const server = serverId('10.0.0.6:6379');
      const views = [{ monitor: self, view: sampleView({ server, ...view }) }];
      const snapshot = sampleSnapshot({ servers: [sampleServer({ server, views })] });
      expect((await diagnose().check(snapshot)).servers[0]).to.include({ server, problem });
    });
  }

  it('includes the problems of its host, and how its file differs from the cluster configuration', async () => {
    const ofFile = [{ kind: 'file-outdated', text: 'quorate.yaml lists other hosts' }] as const;
    const hosts = () => [{ monitor: self, name: 'ts01', is_live: true, revision: 1, findings: ofFile }];
    const supervisor = createFakeSupervisor(undefined, { cluster: { ...createFakeSupervisor().cluster, hosts } });
    const diagnosis = diagnose({ adviseOn: async () => [{ problem: 'is slow', hint: 'add a line' }] }, { supervisor });
    const { findings } = await diagnosis.check(sampleSnapshot());
    expect(findings?.map(({ text }) => text)).to.deep.equal([
      'quorate.yaml lists other hosts',
      'groups[0].servers[0]: is slow',
    ]);
  });

  it('tests the ports between servers, but only from a host that has one', async () => {
    const reach = (host: string) =>
      Promise.all(CONFIG.groups.map((group) => peerReach({ ...group, engine: 'rabbitmq' }, host, SURVEY)));
    expect((await reach('10.0.0.5')).flat().map(({ server, problem }) => `${server} ${problem}`)).to.deep.equal(
      ['10.0.0.6', '10.0.0.7'].flatMap((host) => [`${host}:4369 not responding`, `${host}:25672 null`]),
    );
    expect(await reach('10.0.0.9')).to.deep.equal([[]]);
  });

  it('includes its fsync time, and the round trips of the links that are up', async () => {
    const { links, fsync_ms } = await diagnose().check(sampleSnapshot());
    expect([fsync_ms, ...links.map(({ round_trip_ms }) => round_trip_ms)]).to.deep.equal([1.3, null, 3]);
  });

  for (const [days, text, isBlocking] of [
    [5.5, 'expires in 5 days', false],
    [-1, 'has expired', true],
  ] as const) {
    it(`warns of its own server, if that has no persistence and a certificate that ${text}`, async () => {
      const endMs = NOW_UNIX_MS + days * 86_400_000;
      const survey = { ...SURVEY, isPersistent: async () => false, certificateEndMs: async () => endMs };
      const { findings } = await diagnose({}, { survey }).check(sampleSnapshot());
      expect(findings?.map((each) => [each.text, each.is_blocking])).to.deep.equal([
        ['10.0.0.5:6379 has no persistence, so a restart of all hosts loses the data', false],
        [`the certificate of 10.0.0.5:6379, or of its issuer, ${text}`, isBlocking],
      ]);
    });
  }

  it('reports a timeout of the host checks', async () => {
    const timers = createManualTimers();
    const check = diagnose({ adviseOn: () => new Promise(() => undefined) }, { timers }).check(sampleSnapshot());
    timers.advance(6000);
    expect((await check).findings).to.equal(null);
  });
});
