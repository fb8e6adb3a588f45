// The commands of scenario files.

import { inspect, previewOf, type Change, type PreviewedChange } from '../../../sentinel/index.js';
import type { Effect } from '../../../sentinel/model/effect.js';
import {
  agreedMaster,
  hasNoChangeUnderway,
  hasOneMaster,
  isHealthy,
  summaryOf,
  writableServers,
} from '../../../tools/simulator/model/group-health.js';
import { injectFault } from '../../../tools/simulator/scenario/faults.js';
import { previewText } from '../../../src/texts/forecast-text.js';
import { noteText } from '../../../src/texts/notes.js';
import { answerOf, type Answer } from '../../../src/texts/refusals.js';
import type { CrashPoint, Session } from './scenario-interpreter.js';

type Command = readonly [RegExp, (session: Session, words: readonly string[]) => void];

/** Every command that a scenario may use, apart from the setup lines. */
export const COMMANDS: readonly Command[] = [
  [/^start$/, () => undefined],
  [/^settle$/, (session) => waitFor(session, 'the group is healthy', () => isHealthy(session.world))],
  [
    /^until one master$/,
    (session) =>
      waitFor(session, 'there is one master', () => hasOneMaster(session.world) && hasNoChangeUnderway(session.world)),
  ],
  [
    /^until master (\d+)$/,
    (session, [n]) => waitFor(session, `${n} is the master`, () => isMaster(session, Number(n))),
  ],
  [
    /^until event (.+)$/,
    (session, [text = '']) => waitFor(session, text, () => logOf(session).some((line) => line.includes(text))),
  ],
  [/^run (\d+)ms$/, ({ world }, [ms]) => world.run(Number(ms))],
  [/^run (\d+)s$/, ({ world }, [s]) => world.run(Number(s) * 1000)],
  [/^kill server (\d+)$/, ({ world }, [n]) => world.killServer(Number(n))],
  [/^restart server (\d+)$/, ({ world }, [n]) => world.server(Number(n)).restart()],
  [
    /^restart server (\d+) (as master|empty)$/,
    ({ world }, [n, as]) => world.server(Number(n)).restart(as === 'empty' ? as : 'master'),
  ],
  [/^hang server (\d+)$/, ({ world }, [n]) => void (world.server(Number(n)).isHung = true)],
  [/^wake server (\d+)$/, ({ world }, [n]) => world.server(Number(n)).wake()],
  [/^loading server (\d+)$/, ({ world }, [n]) => void (world.server(Number(n)).fault = { kind: 'loading' })],
  [/^wrong password on server (\d+)$/, ({ world }, [n]) => void (world.server(Number(n)).fault = WRONG_PASSWORD)],
  [/^server (\d+) answers again$/, ({ world }, [n]) => void (world.server(Number(n)).fault = null)],
  [/^priority (\d+) (\d+)$/, ({ world }, [n, value]) => void (world.server(Number(n)).priority = Number(value))],
  [/^lag (\d+) (\d+)$/, ({ world }, [n, bytes]) => void (world.server(Number(n)).lagBytes = Number(bytes))],
  [/^server (\d+) fails to promote$/, ({ world }, [n]) => void (world.server(Number(n)).failsToPromote = true)],
  [/^server (\d+) fails to hold$/, ({ world }, [n]) => void (world.server(Number(n)).failsToHold = true)],
  [
    /^server (\d+) does as told$/,
    ({ world }, [n]) => void Object.assign(world.server(Number(n)), { failsToPromote: false, failsToHold: false }),
  ],
  [/^write (\d+)$/, (session, [bytes]) => write(session, Number(bytes))],
  [/^kill monitor (\d+)$/, ({ world }, [n]) => world.kill(Number(n))],
  [/^stop monitor (\d+)$/, ({ world }, [n]) => injectFault(world, { kind: 'stopMonitor', n: Number(n) }, 0)],
  [/^restart monitor (\d+)$/, ({ world }, [n]) => world.start(Number(n))],
  [/^pause monitor (\d+)$/, ({ world }, [n]) => world.pause(Number(n))],
  [/^wake monitor (\d+)$/, ({ world }, [n]) => world.wake(Number(n))],
  [/^fill disk (\d+)$/, ({ world }, [n]) => void (world.host(Number(n)).isDiskFull = true)],
  [/^empty disk (\d+)$/, ({ world }, [n]) => void (world.host(Number(n)).isDiskFull = false)],
  [
    /^slow disks (\d+)ms$/,
    ({ world }, [ms]) => injectFault(world, { kind: 'slowDisks', ms: Number(ms), jitterMs: 0 }, 0),
  ],
  [/^slow lines (\d+)ms$/, ({ world }, [ms]) => void (world.network.delayMs = Number(ms))],
  [/^close port of server (\d+)$/, ({ world }, [n]) => world.network.closePort(Number(n))],
  [/^close port of monitor (\d+)$/, ({ world }, [n]) => world.network.closeMonitorPort(Number(n))],
  [/^server (\d+) cannot save$/, ({ world }, [n]) => void (world.server(Number(n)).refusal = 'cannot-save')],
  [/^server (\d+) stalls$/, ({ world }, [n]) => void (world.server(Number(n)).refusal = 'stalled')],
  [
    /^busy monitor (\d+) (\d+)ms$/,
    ({ world }, [n, ms]) => injectFault(world, { kind: 'busyMonitor', n: Number(n), ms: Number(ms) }, 0),
  ],
  [/^forget origins$/, ({ world }) => world.servers.forEach((each) => void (each.reportsAncestor = false))],
  [/^lose disk (\d+)$/, ({ world }, [n]) => void (world.host(Number(n)).disk = null)],
  [/^cut host (\d+)$/, ({ world }, [n]) => world.network.cut(Number(n))],
  [/^cut (\d+) (\d+)$/, ({ world }, [a, b]) => world.network.cut(Number(a), [Number(b)])],
  [/^break link (\d+) (\d+)$/, ({ world }, [a, b]) => world.network.breakLink(Number(a), Number(b))],
  [/^heal$/, ({ world }) => world.heal()],
  [/^unfix master$/, ({ world }) => world.hosts.forEach(({ n }) => world.reconfigure(n, { hasFixedMaster: false }))],
  [/^order (\d+): ([\d ]+)$/, (session, [n, list = '']) => ask(session, Number(n), list)],
  [/^failover (\d+)$/, (session, [n]) => ask(session, Number(n), null)],
  [/^failover (\d+) accepting (\d+)$/, (session, [n, bytes]) => ask(session, Number(n), null, Number(bytes))],
  [
    /^switchover (\d+)$/,
    (session, [n]) => request(session, Number(n), { kind: 'failover', acceptLossBytes: 0, isPlanned: true }),
  ],
  [/^force (\d+) at (\d+)$/, (session, [m, n]) => request(session, Number(n), force(session, Number(m)))],
  [/^preview force (\d+) at (\d+)$/, (session, [m, n]) => preview(session, Number(n), force(session, Number(m)))],
  [/^server (\d+) restarts from its log$/, ({ world }, [n]) => world.server(Number(n)).restartFromLog()],
  [
    /^server (\d+) follows (\d+)$/,
    ({ world }, [n, m]) => void world.server(Number(n)).follow(world.server(Number(m)).id),
  ],
  [/^reset at (\d+)$/, (session, [n]) => request(session, Number(n), { kind: 'reset' })],
  [/^preview reset at (\d+)$/, (session, [n]) => preview(session, Number(n), { kind: 'reset' })],
  [
    /^power (off|on) ([\d ]+)$/,
    (session, [how, list = '']) => list.split(' ').forEach((n) => power(session, Number(n), how === 'on')),
  ],
  [/^writers during (\d+)ms$/, (session, [ms]) => watchWriters(session, Number(ms))],
  [/^kept$/, ({ saved, print }) => print(`kept: ${saved.join(', ') || 'none'}`)],
  [/^last answer$/, ({ world, print }) => answersOf(new Map([...world.answers].slice(-1)), print)],
  [/^no failovers for (\d+)s: (\d+)$/, (session, [s, n]) => pauseFailovers(session, Number(n), Number(s) * 1000)],
  [/^failovers again: (\d+)$/, (session, [n]) => pauseFailovers(session, Number(n), null)],
  [/^add host (\d+) at (\d+)$/, (session, [m, n]) => changeMembers(session, 'add', { m: Number(m), n: Number(n) })],
  [
    /^remove host (\d+) at (\d+)$/,
    (session, [m, n]) => changeMembers(session, 'remove', { m: Number(m), n: Number(n) }),
  ],
  [/^voters$/, (session) => membersOf(session)],
  [/^crash leader before (\w+)$/, (session, [word = '']) => void (session.crashPoint = crashBefore(word))],
  [/^crash leader after election$/, (session) => void (session.crashPoint = crashAfterElection())],
  [/^show$/, ({ world, print }) => print(summaryOf(world))],
  [
    /^notes at (\d+)$/,
    ({ world, print }, [n]) => inspect(world.state(Number(n))).notes.forEach((note) => print(noteText(note))),
  ],
  [/^writable$/, ({ world, print }) => print(`writable: ${writableServers(world).join(', ') || 'none'}`)],
  [/^events$/, (session) => logOf(session).forEach((line) => session.print(line))],
  [/^events (.+)$/, (session, [words = '']) => eventsOf(session, words.split(' '))],
  [/^answers$/, ({ world, print }) => answersOf(world.answers, print)],
];

const WRONG_PASSWORD = {
  kind: 'faulty',
  fault: 'wrong-password',
  detail: 'WRONGPASS invalid username-password pair',
} as const;

function waitFor(session: Session, what: string, condition: () => boolean): void {
  const tookMs = session.world.runUntil(what, condition);
  session.print(`${what} after ${tookMs} ms`);
}

function isMaster({ world }: Session, n: number): boolean {
  return agreedMaster(world) === world.server(n).id && hasOneMaster(world);
}

/** The events of this block, with the time since it began. */
function logOf(session: Session): readonly string[] {
  return session.world.log.slice(session.logStart).map((line) => {
    const [, time = '0', text = ''] = /^(\d+) (.*)$/.exec(line) ?? [];
    return `${String(Number(time) - session.beganAtMs).padStart(5)} ${text}`;
  });
}

function eventsOf(session: Session, words: readonly string[]): void {
  for (const line of logOf(session)) if (words.some((word) => line.includes(word))) session.print(line);
}

/** Clients write to every writable server. */
function write({ world, print }: Session, bytes: number): void {
  const writable = writableServers(world);
  for (const id of writable) world.servers.get(id)?.write(bytes);
  world.run(1);
  if (writable.length !== 1) print(`writable: ${writable.join(', ') || 'none'}`);
}

function ask(session: Session, n: number, list: string | null, acceptLossBytes = 0): void {
  const { world } = session;
  const order = (list ?? '').split(' ').map((each) => world.server(Number(each || 5)).id);
  request(session, n, list === null ? { kind: 'failover', acceptLossBytes } : { kind: 'order', order });
}

function force({ world }: Session, m: number): PreviewedChange {
  return { kind: 'force', server: world.server(m).id };
}

function request(session: Session, n: number, change: Change): void {
  session.requests += 1;
  session.world.request(n, `request ${session.requests} at ${n}`, change);
}

function preview({ world, print }: Session, n: number, change: PreviewedChange): void {
  const { state } = world.host(n);
  if (state === null) throw new Error(`monitor ${n} does not run`);
  const found = previewOf(state, change);
  print(found.kind === 'answered' ? answerOf(found.outcome).text : previewText(found));
}

function power({ world }: Session, n: number, isOn: boolean): void {
  if (isOn) {
    world.server(n).restart();
    world.start(n);
  } else {
    world.kill(n);
    world.killServer(n);
  }
}

/** Prints every server that is writable at any point in the next `ms`. */
function watchWriters({ world, print }: Session, ms: number): void {
  const writers = new Set<string>();
  for (let left = ms; left > 0; left--) {
    world.run(1);
    for (const server of writableServers(world)) writers.add(server);
  }
  print(`writers: ${[...writers].join(', ') || 'none'}`);
}

function pauseFailovers(session: Session, n: number, ms: number | null): void {
  const pause = ms === null ? null : { forMs: ms, untilUnixMs: session.world.now + ms, reason: 'new disks' };
  request(session, n, { kind: 'pause', pause });
}

/** Asks the monitor of host `n` to add host `m`, or to remove it. */
function changeMembers(session: Session, kind: 'add' | 'remove', { m, n }: { m: number; n: number }): void {
  const { world } = session;
  const server = [...world.servers.values()].find((each) => each.n === m)?.id ?? null;
  const host = { monitor: world.monitor(m), server };
  request(session, n, kind === 'add' ? { kind, ...host, before: null } : { kind, ...host });
}

/** The voters that each running monitor has on disk. */
function membersOf({ world, print }: Session): void {
  for (const { monitor, disk, state } of world.hosts.values()) {
    const groupState = disk?.groupState ?? null;
    if (state === null) continue;
    const next =
      groupState === null || groupState.next === null ? '' : `, next ${groupState.next.voters.map(octetOf).join(' ')}`;
    const text = groupState === null ? 'no group state' : `${groupState.voters.map(octetOf).join(' ')}${next}`;
    print(`host ${octetOf(monitor)}: ${text}`);
  }
}

function octetOf(id: string): string {
  return id.slice('10.0.0.'.length, id.indexOf(':'));
}

function answersOf(answers: ReadonlyMap<string, Answer>, print: Session['print']): void {
  for (const [id, answer] of answers) print(`${id}: ${answer.isDone ? 'done' : answer.code}: ${answer.text}`);
}

/**
 * Matches effects of this kind, also as a request to a local monitor. `writestable` matches sending a group state in
 * the phase `stable`, and so on.
 */
function crashBefore(word: string): CrashPoint {
  return (effect: Effect) => {
    if (effect.kind !== 'send') return effect.kind === word;
    if (effect.message.kind === 'actionRequest') return effect.message.action.kind === word;
    return effect.message.kind === 'write' && `write${effect.message.groupState.phase}` === word;
  };
}

function crashAfterElection(): CrashPoint {
  let isElected = false;
  return (effect) => {
    const wasElected = isElected;
    isElected ||= effect.kind === 'event' && effect.event.kind === 'leaderElected';
    return wasElected;
  };
}
