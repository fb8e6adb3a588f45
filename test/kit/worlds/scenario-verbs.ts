import { previewOf, type Change, type PreviewedChange } from '../../../sentinel/index.js';
import type { Effect } from '../../../sentinel/model/effect.js';
import {
  agreedMaster,
  hasNoChangeUnderway,
  hasOneMaster,
  isWell,
  summaryOf,
  writableServers,
} from '../../../src/simulator/model/group-health.js';
import { happen } from '../../../src/simulator/scenario/faults.js';
import type { ModelServer } from '../../../src/simulator/model/model-server.js';
import { previewText } from '../../../src/texts/forecast-text.js';
import { answerOf, type Answer } from '../../../src/texts/refusals.js';
import type { Doom, Play } from './scenario-stage.js';

type Verb = readonly [RegExp, (play: Play, words: readonly string[]) => void];

/** Every command that a scenario may use, apart from the setup lines. */
export const VERBS: readonly Verb[] = [
  [/^start$/, () => undefined],
  [/^settle$/, (play) => waitFor(play, 'everything is well', () => isWell(play.world))],
  [
    /^until one master$/,
    (play) => waitFor(play, 'there is one master', () => hasOneMaster(play.world) && hasNoChangeUnderway(play.world)),
  ],
  [/^until master (\d+)$/, (play, [n]) => waitFor(play, `${n} is the master`, () => isMaster(play, Number(n)))],
  [
    /^until event (.+)$/,
    (play, [text = '']) => waitFor(play, text, () => logOf(play).some((line) => line.includes(text))),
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
  [/^write (\d+)$/, (play, [bytes]) => write(play, Number(bytes))],
  [/^kill monitor (\d+)$/, ({ world }, [n]) => world.kill(Number(n))],
  [/^restart monitor (\d+)$/, ({ world }, [n]) => world.start(Number(n))],
  [/^pause monitor (\d+)$/, ({ world }, [n]) => world.pause(Number(n))],
  [/^wake monitor (\d+)$/, ({ world }, [n]) => world.wake(Number(n))],
  [/^fill disk (\d+)$/, ({ world }, [n]) => void (world.host(Number(n)).isDiskFull = true)],
  [/^empty disk (\d+)$/, ({ world }, [n]) => void (world.host(Number(n)).isDiskFull = false)],
  [/^slow disks (\d+)ms$/, ({ world }, [ms]) => happen(world, { kind: 'slowDisks', ms: Number(ms), jitterMs: 0 }, 0)],
  [/^slow lines (\d+)ms$/, ({ world }, [ms]) => void (world.network.delayMs = Number(ms))],
  [/^close port of server (\d+)$/, ({ world }, [n]) => world.network.closePort(Number(n))],
  [/^close port of monitor (\d+)$/, ({ world }, [n]) => world.network.closeMonitorPort(Number(n))],
  [/^server (\d+) cannot save$/, ({ world }, [n]) => void (world.server(Number(n)).refusal = 'cannot-save')],
  [
    /^busy monitor (\d+) (\d+)ms$/,
    ({ world }, [n, ms]) => happen(world, { kind: 'busyMonitor', n: Number(n), ms: Number(ms) }, 0),
  ],
  [/^forget origins$/, ({ world }) => world.servers.forEach((each) => void (each.remembersOrigin = false))],
  [/^lose disk (\d+)$/, ({ world }, [n]) => void (world.host(Number(n)).disk = null)],
  [/^cut host (\d+)$/, ({ world }, [n]) => world.network.cut(Number(n))],
  [/^cut (\d+) (\d+)$/, ({ world }, [a, b]) => world.network.cut(Number(a), [Number(b)])],
  [/^break link (\d+) (\d+)$/, ({ world }, [a, b]) => world.network.breakLink(Number(a), Number(b))],
  [/^heal$/, ({ world }) => world.heal()],
  [/^order (\d+): ([\d ]+)$/, (play, [n, list = '']) => ask(play, Number(n), list)],
  [/^failover (\d+)$/, (play, [n]) => ask(play, Number(n), null)],
  [/^failover (\d+) accepting (\d+)$/, (play, [n, bytes]) => ask(play, Number(n), null, Number(bytes))],
  [
    /^switchover (\d+)$/,
    (play, [n]) => request(play, Number(n), { kind: 'failover', acceptLossBytes: 0, isPlanned: true }),
  ],
  [/^force (\d+) at (\d+)$/, (play, [m, n]) => request(play, Number(n), force(play, Number(m)))],
  [/^preview force (\d+) at (\d+)$/, (play, [m, n]) => preview(play, Number(n), force(play, Number(m)))],
  [/^server (\d+) restarts from its log$/, ({ world }, [n]) => restartFromLog(world.server(Number(n)))],
  [
    /^server (\d+) follows (\d+)$/,
    ({ world }, [n, m]) => void world.server(Number(n)).follow(world.server(Number(m)).id),
  ],
  [/^reset at (\d+)$/, (play, [n]) => request(play, Number(n), { kind: 'reset' })],
  [/^preview reset at (\d+)$/, (play, [n]) => preview(play, Number(n), { kind: 'reset' })],
  [
    /^power (off|on) ([\d ]+)$/,
    (play, [how, list = '']) => list.split(' ').forEach((n) => power(play, Number(n), how === 'on')),
  ],
  [/^writers during (\d+)ms$/, (play, [ms]) => watchWriters(play, Number(ms))],
  [/^kept$/, ({ kept, say }) => say(`kept: ${kept.join(', ') || 'none'}`)],
  [/^last answer$/, ({ world, say }) => answersOf(new Map([...world.answers].slice(-1)), say)],
  [/^no failovers for (\d+)s: (\d+)$/, (play, [s, n]) => pauseFailovers(play, Number(n), Number(s) * 1000)],
  [/^failovers again: (\d+)$/, (play, [n]) => pauseFailovers(play, Number(n), null)],
  [/^add host (\d+) at (\d+)$/, (play, [m, n]) => enrol(play, 'add', { m: Number(m), n: Number(n) })],
  [/^remove host (\d+) at (\d+)$/, (play, [m, n]) => enrol(play, 'remove', { m: Number(m), n: Number(n) })],
  [/^voters$/, (play) => membersOf(play)],
  [/^doom before (\w+)$/, (play, [word = '']) => void (play.doom = doomBefore(word))],
  [/^doom after election$/, (play) => void (play.doom = doomAfterElection())],
  [/^show$/, ({ world, say }) => say(summaryOf(world))],
  [/^writable$/, ({ world, say }) => say(`writable: ${writableServers(world).join(', ') || 'none'}`)],
  [/^events$/, (play) => logOf(play).forEach((line) => play.say(line))],
  [/^events (.+)$/, (play, [words = '']) => eventsOf(play, words.split(' '))],
  [/^answers$/, ({ world, say }) => answersOf(world.answers, say)],
];

const WRONG_PASSWORD = {
  kind: 'faulty',
  fault: 'wrong-password',
  detail: 'WRONGPASS invalid username-password pair',
} as const;

function waitFor(play: Play, what: string, condition: () => boolean): void {
  const tookMs = play.world.runUntil(what, condition);
  play.say(`${what} after ${tookMs} ms`);
}

function isMaster({ world }: Play, n: number): boolean {
  return agreedMaster(world) === world.server(n).id && hasOneMaster(world);
}

/** The events of this block, with the time since it began. */
function logOf(play: Play): readonly string[] {
  return play.world.log.slice(play.logStart).map((line) => {
    const [, time = '0', text = ''] = /^(\d+) (.*)$/.exec(line) ?? [];
    return `${String(Number(time) - play.beganAtMs).padStart(5)} ${text}`;
  });
}

function eventsOf(play: Play, words: readonly string[]): void {
  for (const line of logOf(play)) if (words.some((word) => line.includes(word))) play.say(line);
}

/** Clients write to every writable server. */
function write({ world, say }: Play, bytes: number): void {
  const writable = writableServers(world);
  for (const id of writable) world.servers.get(id)?.write(bytes);
  world.run(1);
  if (writable.length !== 1) say(`writable: ${writable.join(', ') || 'none'}`);
}

function ask(play: Play, n: number, list: string | null, acceptLossBytes = 0): void {
  const { world } = play;
  play.asked += 1;
  const id = `request ${play.asked} at ${n}`;
  const order = (list ?? '').split(' ').map((each) => world.server(Number(each || 5)).id);
  world.request(n, id, list === null ? { kind: 'failover', acceptLossBytes } : { kind: 'order', order });
}

function force({ world }: Play, m: number): PreviewedChange {
  return { kind: 'force', server: world.server(m).id };
}

function request(play: Play, n: number, change: Change): void {
  play.asked += 1;
  play.world.request(n, `request ${play.asked} at ${n}`, change);
}

function preview({ world, say }: Play, n: number, change: PreviewedChange): void {
  const { state } = world.host(n);
  if (state === null) throw new Error(`monitor ${n} does not run`);
  const found = previewOf(state, change);
  say(found.kind === 'answered' ? answerOf(found.outcome).text : previewText(found));
}

function power({ world }: Play, n: number, isOn: boolean): void {
  world.server(n).startsFenced = true;
  if (isOn) {
    world.server(n).restart();
    world.start(n);
  } else {
    world.kill(n);
    world.killServer(n);
  }
}

/** Prints every server that is writable at any point in the next `ms`. */
function watchWriters({ world, say }: Play, ms: number): void {
  const writers = new Set<string>();
  for (let left = ms; left > 0; left--) {
    world.run(1);
    for (const server of writableServers(world)) writers.add(server);
  }
  say(`writers: ${[...writers].join(', ') || 'none'}`);
}

/** Like Redis with an append-only file: the server has data, but in a lineage that no other server knows. */
function restartFromLog(server: ModelServer): void {
  server.restart('empty');
  server.write(1);
}

function pauseFailovers(play: Play, n: number, ms: number | null): void {
  const { world } = play;
  play.asked += 1;
  const pause = ms === null ? null : { forMs: ms, untilUnixMs: world.now + ms, reason: 'new disks' };
  world.request(n, `request ${play.asked} at ${n}`, { kind: 'pause', pause });
}

/** Asks the monitor of host `n` to add host `m`, or to remove it. */
function enrol(play: Play, kind: 'add' | 'remove', { m, n }: { m: number; n: number }): void {
  const { world } = play;
  play.asked += 1;
  const server = [...world.servers.values()].find((each) => each.n === m)?.id ?? null;
  const host = { monitor: world.monitor(m), server };
  const id = `request ${play.asked} at ${n}`;
  world.request(n, id, kind === 'add' ? { kind, ...host, before: null } : { kind, ...host });
}

/** The voters that each running monitor has on disk. */
function membersOf({ world, say }: Play): void {
  for (const { monitor, disk, state } of world.hosts.values()) {
    const groupState = disk?.groupState ?? null;
    if (state === null) continue;
    const next =
      groupState === null || groupState.next === null ? '' : `, next ${groupState.next.voters.map(partOf).join(' ')}`;
    const text = groupState === null ? 'no group state' : `${groupState.voters.map(partOf).join(' ')}${next}`;
    say(`host ${partOf(monitor)}: ${text}`);
  }
}

function partOf(id: string): string {
  return id.slice('10.0.0.'.length, id.indexOf(':'));
}

function answersOf(answers: ReadonlyMap<string, Answer>, say: Play['say']): void {
  for (const [id, answer] of answers) say(`${id}: ${answer.isDone ? 'done' : answer.code}: ${answer.text}`);
}

/** Matches effects of this kind. `writestable` matches sending a group state in the phase `stable`, and so on. */
function doomBefore(word: string): Doom {
  return (effect: Effect) => {
    if (effect.kind !== 'send' || effect.message.kind !== 'write') return effect.kind === word;
    return `write${effect.message.groupState.phase}` === word;
  };
}

function doomAfterElection(): Doom {
  let isElected = false;
  return (effect) => {
    const wasElected = isElected;
    isElected ||= effect.kind === 'event' && effect.event.kind === 'leaderElected';
    return wasElected;
  };
}
