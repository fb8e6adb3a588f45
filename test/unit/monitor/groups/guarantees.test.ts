import { expect } from 'chai';
import type { GroupSnapshot, HostLoss, Safeguards, View } from '../../../../sentinel/index.js';
import { guaranteesOf } from '../../../../src/monitor/groups/guarantees.js';
import { ADDRESSES, sampleHostFile, TELEMETRY } from '../../../kit/monitor/sample-host-file.js';
import { sampleServer, sampleSnapshot, sampleView } from '../../../kit/monitor/sample-snapshot.js';
import { M, S } from '../../../kit/worlds/lab.js';

/** How a case differs from a healthy Redis group. */
interface Case {
  readonly keys?: object;
  readonly master?: Safeguards;
  readonly replica?: Safeguards;
  /** Of the master, by its own monitor. Null: that monitor is absent. */
  readonly view?: Partial<View> | null;
  /** Of the replica, by the master's monitor alone. */
  readonly rival?: Partial<View>;
  readonly snapshot?: Partial<GroupSnapshot>;
  /** Of the master's host. */
  readonly loss?: HostLoss;
  readonly isInPod?: boolean;
}

function judge({ keys, master, replica, view, rival, snapshot, loss, isInPod = false }: Case) {
  const safeguards: Safeguards = { watchdog: 'filter', startsClosed: true, ...master };
  const own = view === null ? [] : [{ monitor: M(5), view: sampleView({ safeguards, ...view }) }];
  const ofReplica = [
    { monitor: M(6), view: sampleView({ role: 'replica', safeguards: { startsClosed: true, ...replica } }) },
  ];
  const servers = [
    sampleServer({ views: [...own, { monitor: M(6), view: sampleView({ safeguards }) }] }),
    sampleServer({
      server: S(6),
      role: 'replica',
      views: rival ? [{ monitor: M(5), view: sampleView(rival) }] : ofReplica,
      localMonitor: M(6),
    }),
  ];
  const stays = { kind: 'masterStays', master: S(5), stop: null } as const;
  return guaranteesOf({
    snapshot: sampleSnapshot({ servers, ...snapshot }),
    config: sampleHostFile([{ ...TELEMETRY, ...keys }]).config.groups[0]!,
    losses: ADDRESSES.map((host, index) => ({ host, ...((index === 0 && loss) || stays) })),
    isInPod,
  });
}

const POWER = { power_fence: { command: ['/off', '{host}'], check: ['/on', '{host}'] } };
const DISARMED = { lease: { ...sampleSnapshot().lease, isDisarmed: true } } as const;
const FORCED = { kind: 'masterNotStopped', successor: S(6) } as const;

const synchronous = (waitsFor: number, guaranteed: number, parameters = {}): Case => ({
  keys: {
    engine: 'postgres',
    auth: { user: 'quorate', password: 'x' },
    postgres: { data_dir: '/pg', bin_dir: '/bin', acknowledgements: 1, parameters },
  },
  master: { waitsFor },
  snapshot: { acknowledgements: { required: 1, guaranteed } },
});

/** Never two masters, always a master, no silent data loss. */
const CASES: readonly (readonly [string, Case, string])[] = [
  ['a healthy group', {}, 'yes yes yes'],
  ['a watched group', { keys: { watch_only: true } }, 'no no no'],
  ['an application', { keys: { engine: 'app' }, master: { watchdog: undefined } }, 'yes yes'],
  ['a master whose monitor is absent', { view: null }, '? ? ?'],
  ['a master that has stopped responding', { view: { evidence: 'silent' } }, '? ? ?'],
  ['a group in a switchover', { snapshot: { phase: 'switchover' } }, '? ? ?'],
  ['a group without a quorum', { snapshot: { hasQuorum: false } }, 'yes no yes'],
  ['a watchdog that has failed', { master: { watchdog: undefined } }, 'no yes yes'],
  ['the same beside a power fence', { keys: POWER, master: { watchdog: undefined } }, 'yes yes yes'],
  ['a power fence that fails', { keys: POWER, replica: { hasPowerFenceFailed: true } }, 'yes no yes'],
  ['a disarmed watchdog', { master: { watchdog: undefined }, snapshot: DISARMED, loss: FORCED }, 'yes no yes'],
  ['a watchdog that is off', { keys: { watchdog: false }, snapshot: DISARMED, loss: FORCED }, 'no no yes'],
  ['a fenced master', { master: { watchdog: undefined }, view: { evidence: 'fenced' } }, 'yes yes yes'],
  [
    'a master whose fence fails',
    { master: { watchdog: undefined }, snapshot: { writeStop: { cause: 'no-lease' } } },
    'no no yes',
  ],
  ['a master that is out of memory', { snapshot: { writeStop: { cause: 'memory-full' } } }, 'yes no yes'],
  ['a second master without its monitor', { rival: { role: 'master' } }, '? yes yes'],
  ['the same behind a closed port', { rival: { role: 'master', evidence: 'silent' } }, 'yes yes yes'],
  ['a master with a guard', { master: { watchdog: 'guard' } }, 'yes yes yes'],
  ['a master without a gate', { master: { startsClosed: undefined } }, '? yes yes'],
  ['the same with a fenced start', { master: { startsClosed: undefined, startsFenced: true } }, 'yes yes yes'],
  ['the same in a pod', { master: { startsClosed: undefined }, isInPod: true }, 'yes yes yes'],
  ['a replica that would start open', { replica: { startsClosed: false } }, '? yes yes'],
  ['a replica without a gate', { replica: { startsClosed: undefined } }, '? yes yes'],
  ['a group without a successor', { loss: { kind: 'noSuccessor', replicas: [] } }, 'yes no yes'],
  [
    'a successor that would refuse writes',
    { loss: { kind: 'masterReplaced', master: S(6), stop: { cause: 'few-replicas', linked: 0, needed: 1 } } },
    'yes no yes',
  ],
  ['a synchronous group', synchronous(1, 1), 'yes yes yes'],
  ['a group that is becoming synchronous', synchronous(1, 0), 'yes yes no'],
  ['a synchronous master that continues alone', synchronous(0, 1), 'yes yes no'],
  ['commits that do not wait', synchronous(1, 1, { synchronous_commit: 'off' }), 'yes yes no'],
];

describe('the guarantees', () => {
  for (const [what, given, expected] of CASES) {
    it(`of ${what} are in force: ${expected}`, () => {
      const words = judge(given).map(({ is_in_force }) => (is_in_force === null ? '?' : is_in_force ? 'yes' : 'no'));
      expect(words.join(' ')).to.equal(expected);
    });
  }
});
