import { expect } from 'chai';
import { serverId, type GroupSnapshot, type ServerSnapshot } from '../../../../sentinel/index.js';
import type { OperationRequest } from '../../../../src/api/operation.js';
import { Attempt } from '../../../../src/monitor/operations/attempt.js';
import { KINDS } from '../../../../src/monitor/operations/kinds/index.js';
import { createServices, type Parts } from '../../../../src/monitor/operations/kinds/parts.js';
import { PeerChannel } from '../../../../src/net/peers/channel.js';
import { AppError, errorMessage } from '../../../../src/platform/errors.js';
import { systemTimers } from '../../../../src/platform/timers.js';
import type { Answer } from '../../../../src/texts/refusals.js';
import { createFakeSupervisor, type FakeSupervisor } from '../../../kit/monitor/fake-supervisor.js';
import { sampleRecord } from '../../../kit/monitor/sample-record.js';
import {
  NOW_UNIX_MS,
  sampleMonitor,
  sampleServer,
  sampleSnapshot,
  serversWith,
} from '../../../kit/monitor/sample-snapshot.js';
import { waitFor } from '../../../kit/wait-for.js';
import { M, S } from '../../../kit/worlds/lab.js';

const HEALTHY = sampleSnapshot();
const REPLACE = { kind: 'replace-host', host: '10.0.0.7', new_host: '10.0.0.8' } as const;
const DRAIN = { kind: 'drain', host: '10.0.0.5' } as const;

/** The states and refusals here are those that model servers cannot produce, or only at length. */
describe('the kinds of operations', () => {
  let supervisor: FakeSupervisor;
  let parts: Parts;
  let marks: boolean[];

  beforeEach(() => {
    [supervisor, marks] = [createFakeSupervisor(), []];
    const idle = supervisor.host.check();
    const groups = () =>
      supervisor.groupNames().map((group) => ({ group, engine: 'redis', needs_drain: true, blocker: null }));
    const host = { check: () => ({ ...idle, groups: groups() }), mark: async (is: boolean) => void marks.push(is) };
    const hosts = () => [M(5), M(6), M(7)];
    parts = { supervisor, host, hosts, timers: systemTimers, nowUnixMs: () => NOW_UNIX_MS } as unknown as Parts;
  });

  const show = (changes: Partial<GroupSnapshot>) => void (supervisor.snapshots = [sampleSnapshot(changes)]);
  const showServers = (servers: readonly ServerSnapshot[], changes: Partial<GroupSnapshot> = {}) =>
    show({ order: servers.map(({ server }) => server), servers, ...changes });
  const changes = () => supervisor.requests.map(({ change }) => change);

  async function planOf(request: OperationRequest) {
    const alone = { self: M(5), send: () => undefined, isLinked: () => false, isHost: () => true };
    const services = createServices(parts, new PeerChannel({ ...alone, timers: systemTimers }));
    const kind = KINDS.get(request.kind)!;
    const plan = await kind.plan({ ...request, by: 'anna', isDryRun: false, earlier: [] }, services);
    if (typeof plan === 'string') return { services, text: plan, steps: [] };
    return { services, text: plan.lines.join('\n'), steps: kind.steps(plan.args) };
  }

  /** Runs the steps on this monitor, until one fails. They have no patience, unless they bring their own. */
  async function run(request: OperationRequest) {
    const { services, steps } = await planOf(request);
    const fixed = { services, patienceMs: 0, signal: new AbortController().signal, log: { error: () => undefined } };
    const lines: string[] = [];
    for (const work of steps.filter(({ isSkipped }) => isSkipped !== true)) {
      const attempt = new Attempt({ ...fixed, work, record: sampleRecord(), hasQuorum: () => true, onProgress() {} });
      const error = await attempt.run();
      lines.push(...attempt.progress.log.map(({ text }) => text));
      if (error !== null) return { error: `${error.code}: ${error.message}`, lines };
    }
    return { error: null, lines };
  }

  describe('plan without a change', () => {
    type Case = readonly [request: OperationRequest, expected: string, prepare?: () => void];
    const rabbitmq = (): void => {
      const settings = { ...supervisor.settings('telemetry')!, engine: 'rabbitmq' };
      supervisor.settings = () => settings;
    };
    const failed = serversWith(S(6), { status: { kind: 'failed' } });
    const settled = (): void => {
      supervisor.preview = () => ({ kind: 'answered', outcome: { kind: 'masterSettled', master: S(6) } });
    };
    const galera = [
      sampleServer({ server: serverId('10.0.0.5:4567'), role: null }),
      sampleServer({ server: serverId('10.0.0.6:3306') }),
    ];
    const add = { kind: 'add-host', host: '10.0.0.8' } as const;

    const PLANS: readonly Case[] = [
      [{ kind: 'switchover', host: '10.0.0.6', at: NOW_UNIX_MS + 1 }, 'if nothing changes: 10.0.0.6:6379', settled],
      [{ kind: 'rejoin' }, '10.0.0.6 will become a replica', () => show({ servers: failed })],
      [
        { kind: 'rejoin' },
        '10.0.0.6:6379 is',
        () => (settled(), show({ servers: failed.map((each) => ({ ...each, isOdown: each.role === 'master' })) })),
      ],
      [DRAIN, 'telemetry will move to another host'],
      [{ kind: 'undrain', host: '10.0.0.5' }, 'is not drained'],
      [{ kind: 'rolling' }, 'Host 1 of 1: 10.0.0.5', () => void (parts = { ...parts, hosts: () => [M(5)] })],
      [{ kind: 'rebalance' }, 'The queue leaders of telemetry will be rebalanced.', rabbitmq],
      [add, 'telemetry: add host 10.0.0.8.'],
      [{ ...add, host: '10.0.0.7' }, 'already a member'],
      [{ ...add, arbiter: true }, 'telemetry: add arbiter 10.0.0.8.'],
      [add, 'add 10.0.0.8:3306', () => showServers(galera, { leadership: 'watching', master: null })],
      [{ kind: 'remove-host', host: '10.0.0.7' }, 'telemetry: remove 10.0.0.7.'],
      [REPLACE, 'add host 10.0.0.8 and, once it has synced, remove 10.0.0.7.'],
      [REPLACE, 'add arbiter 10.0.0.8', () => showServers(HEALTHY.servers.slice(0, 2))],
    ];
    for (const [request, expected, prepare] of PLANS) {
      it(`${request.kind}: ${expected}`, async () => {
        prepare?.();
        expect((await planOf(request)).text).to.include(expected);
        expect([...changes(), ...supervisor.clusterRequests, ...marks]).to.deep.equal([]);
      });
    }

    const REFUSALS: readonly Case[] = [
      [{ kind: 'rebalance' }, 'E_ENGINE_OPERATION'],
      [add, 'E_NO_QUORUM', () => show({ hasQuorum: false })],
      [add, 'E_NOT_MEMBER', () => show({ notes: [{ kind: 'notMember', group: 'telemetry', monitor: M(5) }] })],
      [{ ...add, host: 'ts 04' }, 'E_HOST_NAME'],
      [{ kind: 'remove-host', host: '10.0.0.5' }, 'E_IS_MASTER'],
      [{ kind: 'remove-host', host: '10.0.0.9' }, 'E_UNKNOWN_SERVER'],
      [{ ...REPLACE, host: '10.0.0.5' }, 'E_IS_MASTER'],
      [{ ...REPLACE, host: '10.0.0.9' }, 'E_UNKNOWN_SERVER'],
      [{ ...REPLACE, host: '10.0.0.8' }, 'E_USAGE'],
    ];
    for (const [request, code, prepare] of REFUSALS) {
      it(`${request.kind} ${request.host ?? 'of Redis'}: ${code}`, async () => {
        prepare?.();
        expect(await planOf(request).catch((error: unknown) => error))
          .to.be.instanceOf(AppError)
          .and.include({ code });
      });
    }
  });

  describe('change the members, and', () => {
    const server8 = (kind: 'ok' | 'syncing') => sampleServer({ server: S(8), role: 'replica', status: { kind } });

    for (const names of [['telemetry'], ['telemetry', 'billing']]) {
      it(`remove a host of the cluster that is not in ${names.join(' or ')}`, async () => {
        supervisor.snapshots = names.map((group) => sampleSnapshot({ group }));
        parts = { ...parts, hosts: () => [M(5), M(6), M(7), M(9)] };
        const result = await run({ kind: 'remove-host', host: '10.0.0.9' });
        expect([result, changes()]).to.deep.equal([{ error: null, lines: ['The cluster has its hosts.'] }, []]);
        expect(supervisor.clusterRequests).to.deep.equal([{ kind: 'remove', monitor: M(9) }]);
      });
    }

    it('add an arbiter without a server', async () => {
      await run({ kind: 'add-host', host: '10.0.0.8', arbiter: true });
      expect(changes()).to.deep.equal([{ kind: 'add', monitor: M(8), server: null, before: null }]);
    });

    it('remove nothing until the new host has synced', async () => {
      showServers([...HEALTHY.servers, server8('syncing')]);
      expect((await run(REPLACE)).error).to.match(/^E_TIMEOUT: .*syncing/);
      expect(changes()).to.deep.equal([{ kind: 'add', monitor: M(8), server: S(8), before: S(7) }]);
      expect(supervisor.clusterRequests).to.deep.equal([]);
    });

    it('continue a replacement that was interrupted before its last step', async () => {
      const former = [{ monitor: M(7), server: S(7), atUnixMs: NOW_UNIX_MS }];
      showServers([...HEALTHY.servers.slice(0, 2), server8('ok')], { monitors: HEALTHY.monitors.slice(0, 2), former });
      expect([(await run(REPLACE)).error, changes()]).to.deep.equal([null, []]);
      expect(supervisor.clusterRequests.at(-1)).to.deep.equal({ kind: 'remove', monitor: M(7) });
    });
  });

  describe('set the servers, and', () => {
    const listOf = (list: string) =>
      ({ kind: 'set-servers', servers: list.split(' ').map((n) => `10.0.0.${n}`) }) as const;
    const refusalOf = (list: string) =>
      planOf(listOf(list)).then(String, (error: AppError) => `${errorMessage(error)} [${error.code}]\n${error.hint}`);
    beforeEach(() => void (parts = { ...parts, hosts: () => [5, 6, 7, 8, 9].map(M) }));

    function grow(numbers: readonly number[], isLive: boolean): void {
      const replica = (n: number) => sampleServer({ server: S(n), role: 'replica', status: { kind: 'syncing' } });
      const monitors = [...HEALTHY.monitors, ...numbers.map((n) => sampleMonitor({ monitor: M(n), isLive }))];
      showServers([...HEALTHY.servers, ...numbers.map(replica)], { monitors });
    }

    for (const [what, list, text] of [
      [
        'a host that has not joined',
        '5 6 8 10',
        'joined the cluster; nothing was changed [E_UNKNOWN_SERVER]\nRun ts invite',
      ],
      ['a wrong port', '5 6 7:6380', 'is not a server of this group [E_UNKNOWN_SERVER]\nThe servers are 10.0.0.5, '],
      ['a host twice', '5 6 8 8', '10.0.0.8 is listed twice [E_DUPLICATE_SERVER]'],
      ['no master', '6 7 8', '[E_IS_MASTER]\nTo keep all servers: ts add server 10.0.0.6 10.0.0.7 10.0.0.8 10.0.0.5\n'],
      ['a minority of the voters', '5 8 9', 'would remove 10.0.0.6, 10.0.0.7, the majority of the voters'],
      ['two hosts', '6 5', 'To remove 10.0.0.7 nevertheless: ts remove host 10.0.0.7'],
    ] as const) {
      it(`refuse a list with ${what}`, async () => expect(await refusalOf(list)).to.include(text));
    }

    it('refuse to remove the voters on which the quorum depends', async () => {
      grow([8, 9], false);
      expect(await refusalOf('5 8 9')).to.include('Or first start the monitors on 10.0.0.8, 10.0.0.9.');
    });

    for (const [what, joined, list] of [
      ['a healthy replica', [8], '5 6 8'],
      ['a replica that is neither healthy nor down', [8, 9], '5 6 7 8'],
    ] as const) {
      it(`keep ${what} until its replacement has synced`, async () => {
        grow(joined, true);
        expect([(await run(listOf(list))).error, changes()]).to.deep.equal([
          'E_TIMEOUT: timed out: 10.0.0.8 is not ready: syncing',
          [],
        ]);
      });
    }

    it('remove nothing if the first entry cannot become master', async () => {
      grow([8], true);
      supervisor.preview = () => ({ kind: 'answered', outcome: { kind: 'serverSilent', server: S(6) } });
      const timers = { ...systemTimers, nowMs: () => 1000 * systemTimers.nowMs() };
      parts = { ...parts, timers };
      expect((await run(listOf('6 5 7'))).error).to.include('E_NOT_ELIGIBLE');
      expect(changes()).to.deep.equal([]);
    });

    it('replace one of two hosts', async () => {
      showServers(HEALTHY.servers.slice(0, 2), { monitors: HEALTHY.monitors.slice(0, 2) });
      expect((await planOf(listOf('5 8'))).text).to.equal(
        '10.0.0.8 will be added, and its data is replaced.\n10.0.0.6 will be removed.\nThe order will be 10.0.0.5, 10.0.0.8.',
      );
    });
  });

  describe('move masters, and', () => {
    const MOVED = { isDone: true, text: 'moved' } as const;
    const NAMES = Array.from({ length: 24 }, (_, n) => `g${n}`);
    const showMany = () => void (supervisor.snapshots = NAMES.map((group) => sampleSnapshot({ group })));

    it('retry a switchover that a late response has undone', async () => {
      const answers: Answer[] = [{ isDone: false, code: 'E_ROLLED_BACK', text: 'too late' }, MOVED];
      parts.host.drain = async () => answers.shift() ?? null;
      expect([(await run(DRAIN)).error, answers, marks]).to.deep.equal([null, [], [true]]);
    });

    it('fail at once if a group refuses', async () => {
      parts.host.drain = async () => ({ isDone: false, code: 'E_ENGINE_OPERATION', text: 'no rights' });
      expect((await run(DRAIN)).error).to.equal('E_ENGINE_OPERATION: telemetry is not drained: no rights');
    });

    it('move 16 at a time, and report only those that have changed', async () => {
      showMany();
      const running = new Map<string, (answer: Answer) => void>();
      parts.host.drain = (group) => new Promise((resolve) => void running.set(group, resolve));
      const draining = run(DRAIN);
      await waitFor('16 drains', () => running.size === 16);
      expect([...running.keys()]).to.have.members(NAMES.slice(0, 16));
      parts.host.drain = async () => null;
      for (const answer of running.values()) answer(MOVED);
      const { error, lines } = await draining;
      expect(error).to.equal(null);
      expect(lines.filter((line) => line.startsWith('['))).to.have.length(16);
      expect(lines[0]).to.match(/^\[1\/24\] g0 \(redis\): moved /);
    });

    it('go on evening them out after a refusal', async () => {
      showMany();
      const servers = [6, 7].map((n) => ({ server: S(n), kind: 'successor', rank: n - 5 }) as const);
      supervisor.forecast = () => ({ servers, hosts: [], budget: null });
      const request = { kind: 'rebalance', spread: true } as const;
      expect((await planOf(request)).text).to.include('will be on 10.0.0.5 (8), 10.0.0.6 (8), 10.0.0.7 (8).');
      supervisor.answer = { isDone: false, code: 'E_BUSY', text: 'busy' };
      const { error, lines } = await run(request);
      expect([error, changes().length]).to.deep.equal(['E_ROLLED_BACK: 16 of 16 switchovers failed', 16]);
      expect(supervisor.requests).to.deep.include({
        group: 'g0',
        change: { kind: 'order', order: [S(6), S(5), S(7)] },
      });
      expect(lines.at(-1)).to.include('10.0.0.5 (24)');
    });
  });
});
