import { setImmediate as turn } from 'node:timers/promises';
import { expect } from 'chai';
import { healthyReport, type GroupSnapshot } from '../../../../sentinel/index.js';
import {
  additionRisks,
  awaitLateServers,
  changeLosses,
  changeRisks,
  departureRisks,
  requireConsent,
} from '../../../../src/monitor/cluster/consequences.js';
import { createManualTimers } from '../../../kit/manual-timers.js';
import { ADDRESSES, HOSTS, sampleHostFile, TELEMETRY } from '../../../kit/monitor/sample-host-file.js';
import { sampleMonitor, sampleServer, sampleSnapshot } from '../../../kit/monitor/sample-snapshot.js';
import { M, S } from '../../../kit/worlds/lab.js';

describe('the risks of removing a group', () => {
  const lease = { isOn: true, localMonitor: HOSTS[0] ?? null, heldMs: 4000, promises: [] };
  const risksOf = (changes: Partial<GroupSnapshot>) =>
    sampleHostFile().config.groups.flatMap((group) =>
      changeRisks(sampleSnapshot({ lease, ...changes }), group, undefined),
    );
  const without = (absent: number) =>
    HOSTS.map((monitor, index) => sampleMonitor({ monitor, isLive: index !== absent }));

  it("are none if only a replica's monitor is away", () => {
    expect(risksOf({ monitors: without(2) })).to.deep.equal([]);
  });

  it('include a master whose monitor is away', () => {
    expect(risksOf({ monitors: without(0) })).to.deep.equal([
      'telemetry: the monitor of its master 10.0.0.5:6379 is unreachable, so that server may stay fenced',
    ]);
  });

  it('include a master that is fenced', () => {
    expect(risksOf({ writeStop: { cause: 'no-lease' } }).join()).to.include('refuses writes now');
  });
});

describe('a change of the setting watchdog', () => {
  const groupWith = (watchdog: boolean) => sampleHostFile([{ ...TELEMETRY, watchdog }]).config.groups;
  const risksOf = (from: boolean, to: boolean) =>
    groupWith(from).flatMap((before) => changeRisks(sampleSnapshot(), before, groupWith(to)[0]));

  it('is a risk only if it switches the watchdog off', () => {
    expect(risksOf(true, false).join()).to.include('ts failover --force');
    expect([risksOf(false, true), risksOf(false, false)]).to.deep.equal([[], []]);
  });
});

describe('a change of settings', () => {
  const postgres = (keys: object) => ({
    engine: 'postgres',
    auth: { user: 'quorate', password: 'x' },
    postgres: { data_dir: '/pg', bin_dir: '/bin', ...keys },
  });
  const [SYNC, POWER] = [
    { acknowledgements: 1 },
    { power_fence: { command: ['/off', '{host}'], check: ['/on', '{host}'] } },
  ];
  const [TWO, ALWAYS, DATA] = ['never two masters', 'always a master', 'no silent data loss'];
  const groupWith = (keys: object) => sampleHostFile([{ ...TELEMETRY, ...keys }]).config.groups[0]!;

  for (const [what, from, to, ended] of [
    ['no watchdog', {}, { watchdog: false }, [TWO, ALWAYS]],
    ['no watchdog beside a power fence', POWER, { ...POWER, watchdog: false }, [TWO]],
    ['a quorum of all monitors', {}, { quorum: 3 }, [ALWAYS]],
    ['a quorum of a majority', {}, { quorum: 2 }, []],
    ['never promoting any replica', {}, { never_promote: ADDRESSES.slice(1) }, [ALWAYS]],
    ['never promoting one replica', {}, { never_promote: ADDRESSES.slice(2) }, []],
    ['a minimum of all replicas', {}, { min_healthy_replicas: 2 }, [ALWAYS]],
    ['another timeout, after a guarantee has ended', { quorum: 3 }, { quorum: 3, down_after: '9s' }, []],
    ['synchronous replication', postgres({}), postgres(SYNC), []],
    ['acknowledgements from all replicas', postgres(SYNC), postgres({ acknowledgements: 2 }), [ALWAYS]],
    ['asynchronous replication', postgres(SYNC), postgres({}), [DATA]],
    ['continuing alone', postgres(SYNC), postgres({ ...SYNC, when_alone: 'continue' }), [DATA]],
    [
      'commits that do not wait',
      postgres(SYNC),
      postgres({ ...SYNC, parameters: { synchronous_commit: 'local' } }),
      [DATA],
    ],
    ['the same, in an asynchronous group', postgres({}), postgres({ parameters: { synchronous_commit: 'off' } }), []],
    ['no fsync', postgres({}), postgres({ parameters: { fsync: false } }), [DATA]],
  ] as const) {
    it(`to ${what} ends ${ended.join(' and ') || 'no guarantee'}`, () => {
      const before = groupWith(from);
      const risks = changeRisks(sampleSnapshot({ order: before.servers }), before, groupWith(to));
      expect(risks.map((risk) => /ends the guarantee "(.*?)"/.exec(risk)?.[1])).to.deep.equal(ended);
    });
  }
});

describe('the removal of a host', () => {
  const group = sampleHostFile().config.groups[0]!;
  const monitorsOn = (hosts: readonly number[], absent = 0) =>
    hosts.map((n) => sampleMonitor({ monitor: M(n), isLive: n !== absent }));
  const [THREE, FOUR] = [
    [5, 6, 7],
    [5, 6, 7, 8],
  ];

  for (const [what, servers, monitors, host, reason] of [
    ['one of three', THREE, monitorsOn(THREE), 7, '2 of 2 monitors must vote'],
    ['a dead one of three', THREE, monitorsOn(THREE, 7), 7, '2 of 2 monitors must vote'],
    ['one of four', FOUR, monitorsOn(FOUR), 8, null],
    ['a live one of five, while another is dead', THREE, monitorsOn([...FOUR, 9], 8), 9, '3 of 4 monitors must vote'],
    ['the only replica', [5, 6], monitorsOn(FOUR), 6, 'no server could replace the master'],
    ['the only replica that has a monitor', THREE, monitorsOn([5, 6, 8, 9]), 6, 'no server could replace the master'],
    ['a stranger', THREE, monitorsOn(THREE), 9, null],
    ['the master, which is refused anyway,', THREE, monitorsOn(THREE), 5, null],
  ] as const) {
    it(`that is ${what} ends ${reason === null ? 'no guarantee' : '"always a master"'}`, () => {
      const risks = departureRisks(
        sampleSnapshot({ order: servers.map((n) => S(n)), monitors }),
        group,
        `10.0.0.${host}`,
      );
      if (reason === null) expect(risks).to.deep.equal([]);
      else expect(risks.join()).to.include('"always a master"').and.include(reason);
    });
  }
});

describe('the addition of a group', () => {
  it('is a risk if its master has no monitor', () => {
    const risksOf = (n: number) =>
      additionRisks(sampleHostFile().config.groups[0]!, new Map([[S(n), healthyReport('a', null)]]));
    expect(risksOf(5)).to.deep.equal([]);
    expect(risksOf(8).join()).to.include('has no monitor on its host');
  });
});

describe('a change while a server is suspect', () => {
  for (const [what, evidence, untilMs, waitedMs] of [
    ['waits until it responds', 'silent', 300, 300],
    ['waits for at most two seconds', 'silent', 60_000, 2000],
    ['does not wait if it refuses connections', 'refused', 60_000, 0],
  ] as const) {
    it(what, async () => {
      const timers = createManualTimers();
      const suspect = sampleSnapshot({ servers: [sampleServer({ status: { kind: 'suspect', evidence } })] });
      const waiting = awaitLateServers(() => (timers.nowMs() < untilMs ? suspect : sampleSnapshot()), timers);
      for (; timers.waiting().length > 0; await turn()) timers.advance(50);
      await waiting;
      expect(timers.nowMs()).to.equal(waitedMs);
    });
  }
});

describe('the losses of a change', () => {
  const postgres = (keys: object) => ({
    engine: 'postgres',
    auth: { user: 'quorate', password: 'x' },
    postgres: { data_dir: '/pg', bin_dir: '/bin', ...keys },
  });
  const parameters = (values: object) => postgres({ parameters: values });
  const lossesOf = (from: object, to: object | null) => {
    const [before, after] = [from, to].map(
      (keys) => sampleHostFile(keys === null ? [] : [{ ...TELEMETRY, ...keys }]).config.groups[0],
    );
    const snapshot = sampleSnapshot({ servers: [5, 6, 7].map((n) => sampleServer({ server: S(n) })) });
    return before === undefined ? [] : changeLosses(snapshot, before, after);
  };

  for (const [stronger, weaker, text] of [
    [{}, { min_healthy_replicas: 0 }, 'with 0 healthy replicas instead of 1'],
    [{}, { max_lag: '1m' }, 'max_lag'],
    [{ max_lag: '1MB' }, { max_lag: '1GB' }, 'max_lag'],
    [{}, { replica_timeout: '1m' }, 'replica_timeout'],
    [{}, { allow_kill: false }, 'allow_kill'],
    [{}, { address_conflict: 'override' }, 'address_conflict'],
    [{ backup: { interval: '1d' } }, {}, 'no longer be taken'],
    [{ backup: { interval: '1h' } }, { backup: { interval: '1d' } }, 'taken less often'],
    [{ backup: { interval: '1d' } }, { backup: { interval: '1d', verify: false } }, 'no longer be verified'],
    [{ backup: { keep: 14 } }, {}, 'could be removed'],
    [{ backup: { keep: 9 } }, { backup: { keep: 9, max_age: '1d' } }, 'could be removed'],
    [postgres({ acknowledgements: 2 }), postgres({ acknowledgements: 1 }), 'on 1 replica instead of 2'],
    [parameters({}), parameters({ synchronous_commit: 'off' }), 'synchronous_commit'],
    [parameters({ wal_level: 'logical' }), parameters({}), 'logical replication slot'],
    [parameters({}), parameters({ max_slot_wal_keep_size: '1GB' }), 'invalidated'],
    [parameters({ archive_mode: 'on' }), parameters({ archive_mode: 'off' }), 'point-in-time'],
    [postgres({ pg_hba: ['host app app all md5'] }), postgres({}), 'lock clients out'],
  ] as const) {
    it(`include "${text}" for ${JSON.stringify(weaker)}, and nothing for the way back`, () => {
      expect(lossesOf(stronger, weaker)).to.have.length(1);
      expect([lossesOf(stronger, weaker).join().includes(text), lossesOf(weaker, stronger)]).to.deep.equal([true, []]);
    });
  }

  it('include the removal of a led group', () => {
    expect(lossesOf({}, null).join()).to.include('would be released');
  });

  it('need a confirmation, which --force does not give, except in a dry run', () => {
    const none = { isForced: false, confirmation: false, isDryRun: false };
    const [losses, both] = [
      { risks: [], losses: ['loss'] },
      { risks: ['risk'], losses: ['loss'] },
    ];
    expect(() => requireConsent(both, { ...none, isForced: true }))
      .to.throw('loss')
      .with.property('code', 'E_UNCONFIRMED');
    expect(() => requireConsent(both, { ...none, confirmation: true }))
      .to.throw('risk')
      .with.property('code', 'E_UNSAFE');
    for (const consent of [{ confirmation: true }, { isDryRun: true }])
      expect(requireConsent(losses, { ...none, ...consent })).to.deep.equal(['loss']);
  });
});
