import { writeFileSync } from 'node:fs';
import { expect } from 'chai';
import type { RefusalCode } from '../../../src/texts/refusals.js';
import { sampleSnapshot, sampleView, serversWith } from '../../kit/monitor/sample-snapshot.js';
import { M, S } from '../../kit/worlds/lab.js';
import { ts } from './ts-bed.js';
import { useMonitor } from './use-monitor.js';
import { useTempDirectory } from '../../kit/temp-directory.js';

const REFUSALS: readonly (readonly [RefusalCode, number])[] = [
  ['E_UNKNOWN_SERVER', 64],
  ['E_DUPLICATE_SERVER', 64],
  ['E_MISSING_SERVER', 64],
  ['E_BUSY', 1],
  ['E_NO_REPLICA', 1],
  ['E_NOT_ELIGIBLE', 1],
  ['E_IS_MASTER', 1],
  ['E_NOT_READY', 1],
  ['E_NOT_MEMBER', 1],
  ['E_WATCH_ONLY', 1],
  ['E_ROLLED_BACK', 1],
  ['E_NO_QUORUM', 2],
  ['E_NO_MASTER', 2],
  ['E_TIMEOUT', 3],
];

describe('ts', () => {
  const { bed, run } = useMonitor();
  const addServer = ['add', 'server', '10.0.0.6', '10.0.0.5:6379', '10.0.0.7'];

  it('changes the order with add server, and prints what was done', async () => {
    const text = '10.0.0.6 is master now (was 10.0.0.5); 10.0.0.5, 10.0.0.7 follow.';
    bed.supervisor.answer = { isDone: true, text };
    const { exitCode, stdout, stderr } = await run(...addServer);
    expect([exitCode, stdout, stderr]).to.deep.equal([0, `${text}\n`, '']);
    const order = ['10.0.0.6:6379', '10.0.0.5:6379', '10.0.0.7:6379'];
    expect(bed.supervisor.requests).to.deep.equal([{ group: 'telemetry', change: { kind: 'order', order } }]);
  });

  it('changes nothing for an argument that is neither a name nor an address', async () => {
    const { exitCode, stderr } = await run('add', 'server', '10.0.6', '10.0.0.5');
    expect(exitCode).to.equal(64);
    expect(stderr).to.match(/^ts: "10\.0\.6" is not a host name or an IP address \[E_HOST_NAME\]\nWrite the host as /);
    expect(bed.supervisor.requests).to.deep.equal([]);
  });

  it('changes nothing while the successor is still syncing, and reports that this takes time', async () => {
    bed.supervisor.answer = { isDone: false, code: 'E_NOT_ELIGIBLE', text: '10.0.0.6:6379 cannot be master' };
    const views = [{ monitor: M(6), view: sampleView({ isSyncing: true }) }];
    bed.supervisor.snapshots = [sampleSnapshot({ servers: serversWith(S(6), { views }) })];
    const { exitCode, stderr } = await run(...addServer);
    expect(exitCode).to.equal(1);
    expect(stderr).to.equal(`ts: 10.0.0.6:6379 cannot be master [E_NOT_ELIGIBLE]
10.0.0.6 is still syncing from the master: wait until \`ts show server\` reports it as ok, then repeat the command.
`);
  });

  for (const [code, expected] of REFUSALS) {
    it(`changes nothing on ${code}, and exits with ${expected}`, async () => {
      bed.supervisor.answer = { isDone: false, code, text: 'this is why' };
      const { exitCode, stdout, stderr } = await run(...addServer);
      expect([exitCode, stdout, stderr]).to.deep.equal([expected, '', `ts: this is why [${code}]\n`]);
    });
  }

  it('sends a failover request with the accepted loss', async () => {
    await run('failover');
    await run('failover', '--group', 'telemetry', '--accept-loss', '2048');
    expect(bed.supervisor.requests.map(({ change }) => change)).to.deep.equal([
      { kind: 'failover', acceptLossBytes: 0 },
      { kind: 'failover', acceptLossBytes: 2048 },
    ]);
  });

  for (const loss of ['-1', '1.5', '1KB', '']) {
    it(`refuses "${loss}" as the accepted loss`, async () => {
      const { exitCode } = await run('failover', `--accept-loss=${loss}`);
      expect([exitCode, bed.supervisor.requests]).to.deep.equal([64, []]);
    });
  }

  it('changes nothing if the group is ambiguous', async () => {
    bed.supervisor.snapshots = [sampleSnapshot(), sampleSnapshot({ group: 'billing' })];
    const { exitCode, stderr } = await run(...addServer);
    expect(exitCode).to.equal(64);
    expect(stderr).to.equal(
      'ts: this monitor has 2 groups; select one [E_USAGE]\nAdd --group, one of: telemetry, billing.\n',
    );
    expect((await run(...addServer, '--group', 'billing')).exitCode).to.equal(0);
    expect(bed.supervisor.requests.map(({ group }) => group)).to.deep.equal(['billing']);
  });

  describe('with several groups', () => {
    const pause = ['pause', '--for', '30m', '--reason', 'disks'];
    const changed = () => bed.supervisor.requests.map(({ group }) => group);
    beforeEach(() => {
      const web = sampleSnapshot({ group: 'web', leadership: 'watching' });
      bed.supervisor.snapshots = [sampleSnapshot(), web, sampleSnapshot({ group: 'billing' })];
      bed.supervisor.answer = { isDone: true, text: 'Done.' };
    });

    for (const words of [pause, ['resume']]) {
      it(`applies ${words[0]} to every led group, or to the one that is named`, async () => {
        expect((await run(...words, '--dry-run')).stdout).to.include('billing: Would request to');
        expect(await run(...words)).to.deep.equal({
          exitCode: 0,
          stdout: 'telemetry: Done.\nweb: Skipped, because Quorate only watches it.\nbilling: Done.\n',
          stderr: '',
        });
        await run(...words, '--group', 'billing');
        expect(changed()).to.deep.equal(['telemetry', 'billing', 'billing']);
      });
    }

    it('pauses the others if one refuses, and exits with the code of the refusal', async () => {
      bed.supervisor.request = async (group) =>
        group === 'billing' ? bed.supervisor.answer : { isDone: false, code: 'E_NO_QUORUM', text: 'too few' };
      const { exitCode, stdout, stderr } = await run(...pause, '--json');
      expect([exitCode, stderr]).to.deep.equal([2, 'telemetry: too few [E_NO_QUORUM]\n']);
      expect(JSON.parse(stdout)).to.nested.include({
        done: false,
        'groups[0].error': 'E_NO_QUORUM',
        'groups[2].done': true,
      });
    });
  });

  describe('changes with a secret', () => {
    const at = useTempDirectory('ts secret ');

    beforeEach(async () => {
      await bed.restart({ secret: 'correct horse battery' });
      writeFileSync(
        at('quorate.yaml'),
        `monitor:\n  address: 127.0.0.1\n  http_port: ${bed.server.port}\n  secret_file: secret\n`,
      );
    });

    it('are signed when ts can read the secret of the configuration', async () => {
      writeFileSync(at('secret'), 'correct horse battery\n');
      expect((await ts(addServer, { configFile: at('quorate.yaml') })).exitCode).to.equal(0);
      expect((await ts([...addServer, '--config', at('quorate.yaml')])).exitCode).to.equal(0);
    });

    it('can be any request of the HTTP interface', async () => {
      writeFileSync(at('secret'), 'correct horse battery\n');
      const request = ['request', 'post', '/api/v1/groups/telemetry/failover', '--data', '{"accept_loss_bytes": 7}'];
      const { exitCode, stdout } = await ts(request, { configFile: at('quorate.yaml') });
      expect([exitCode, JSON.parse(stdout)])
        .to.deep.include(0)
        .and.to.have.nested.property('[1].done', true);
      expect(bed.supervisor.requests[0]?.change).to.deep.equal({ kind: 'failover', acceptLossBytes: 7 });
      const looking = await run('request', 'GET', '/api/v1/groups');
      expect(JSON.parse(looking.stdout)).to.have.nested.property('groups[0].group', 'telemetry');
    });

    for (const words of [
      ['GET', 'api'],
      ['DELETE', '/api'],
      ['GET', '/api', '--data', '{}'],
      ['POST', '/api', '--data', 'x'],
    ]) {
      it(`are not sent for ts request ${words.join(' ')}`, async () => {
        expect((await run('request', ...words)).exitCode).to.equal(64);
      });
    }

    it('are refused without the secret, and ts prints a hint', async () => {
      const { exitCode, stderr } = await ts(addServer, { configFile: at('quorate.yaml') });
      expect(exitCode).to.equal(3);
      expect(stderr).to.include('must be signed with the cluster secret').and.to.include('secret_file');
      expect(bed.supervisor.requests).to.deep.equal([]);
    });
  });
});

describe('ts check quorum', () => {
  const { bed, run } = useMonitor();

  const monitorsWith = (live: number) =>
    sampleSnapshot().monitors.map((each, index) => ({ ...each, isLive: index < live }));
  const TABLE: readonly (readonly [number, boolean, number, string])[] = [
    [3, true, 0, 'telemetry: quorum, and 1 more monitor may fail: 3 of 3 monitors vote, 2 needed\n'],
    [2, true, 1, 'telemetry: quorum, but no further monitor may fail: 2 of 3 monitors vote, 2 needed\n'],
    [1, false, 2, 'telemetry: no quorum: 1 of 3 monitors vote, 2 needed; failover is not possible\n'],
  ];

  for (const [live, hasQuorum, expected, text] of TABLE) {
    it(`exits with ${expected} when ${live} of 3 monitors are live`, async () => {
      bed.supervisor.snapshots = [sampleSnapshot({ monitors: monitorsWith(live), hasQuorum })];
      const { exitCode, stdout } = await run('check', 'quorum');
      expect([exitCode, stdout]).to.deep.equal([expected, text]);
    });
  }

  const LOCAL: readonly (readonly [boolean, number, number, string])[] = [
    [true, 0, 0, 'votes'],
    [true, 2100, 1, 'does not vote: it waits 3 s for a lease to expire'],
    [false, 0, 1, 'does not vote: it reaches too few monitors for a quorum'],
  ];

  for (const [hasQuorum, abstainsMs, expected, text] of LOCAL) {
    it(`--local exits with ${expected} when another host is down and this monitor ${text}`, async () => {
      const lease = { ...sampleSnapshot().lease, abstainsMs };
      bed.supervisor.snapshots = [sampleSnapshot({ monitors: monitorsWith(2), hasQuorum, lease })];
      const { exitCode, stdout } = await run('check', 'quorum', '--local');
      expect([exitCode, stdout]).to.deep.equal([expected, `telemetry: this monitor ${text}\n`]);
    });
  }
});
