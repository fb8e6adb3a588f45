// Sets up the world of a scenario file and dispatches its commands.

import type { CoreConfig } from '../../../sentinel/model/config.js';
import type { Effect } from '../../../sentinel/model/effect.js';
import { serverId } from '../../../sentinel/model/ids.js';
import type { Watchdog } from '../../../tools/simulator/model/cluster.js';
import { World } from '../../../tools/simulator/world/world.js';
import { S } from './lab.js';
import { CORE_CHECKERS } from './random-faults.js';
import { COMMANDS } from './scenario-commands.js';

/** The state that commands work on. */
export interface Session {
  readonly world: World;
  readonly print: (text: string) => void;
  /** The next monitor that is about to perform a matching effect crashes instead. */
  crashPoint: CrashPoint | null;
  /** How many requests were made. */
  requests: number;
  /** The servers whose diverged writes were saved to lost and found. */
  readonly saved: string[];
  /** Where in the log this block begins. */
  readonly logStart: number;
  readonly beganAtMs: number;
}

export type CrashPoint = (effect: Effect) => boolean;

/** Runs the blocks of one scenario in one world. */
export class Interpreter {
  readonly #setup: Setup = { monitors: 3, servers: 3, seed: 1, settings: {}, prepare: [] };
  readonly #session: { current: Session | null } = { current: null };

  /** Returns the output of commands such as `show`, `events` and `settle`. */
  run(lines: readonly string[]): string {
    const [setup, session] = [this.#setup, this.#session];
    const output: string[] = [];
    const print = (text: string): void => void output.push(text);
    if (session.current !== null) session.current = { ...session.current, ...beginning(session.current.world), print };
    for (const line of lines)
      if (!prepareLine(setup, line)) execute((session.current ??= open(setup, print, session)), line);
    return output.map(withShortNames).join('\n');
  }
}

interface Setup {
  monitors: number;
  servers: number;
  members?: number;
  seed: number;
  watchdog?: Watchdog;
  settings: Partial<CoreConfig>;
  prepare: ((world: World) => void)[];
}

/** Applies a setup line, or returns false if it is not one. Setup lines precede all others. */
function prepareLine(setup: Setup, line: string): boolean {
  const [word = '', first = '', ...rest] = line.split(/[ :]+/);
  const numbers = rest.map(Number);
  if (word === 'monitors') setup.monitors = Number(first);
  else if (word === 'servers') setup.servers = Number(first);
  else if (word === 'members') setup.members = Number(first);
  else if (word === 'seed') setup.seed = Number(first);
  else if (word === 'setting') setup.settings = { ...setup.settings, [first]: rest[0] === 'null' ? null : numbers[0] };
  else if (word === 'never') setup.settings = { ...setup.settings, neverPromoted: numbers.map(S) };
  else if (word === 'rejoin') setup.settings = { ...setup.settings, rejoin: 'manual' };
  else if (word === 'fixed') setup.settings = { ...setup.settings, hasFixedMaster: true };
  else if (word === 'stateless') setup.settings = { ...setup.settings, picksFirstMaster: true };
  else if (word === 'takeover') setup.settings = { ...setup.settings, isTakingOver: true };
  else if (word === 'own') setup.settings = { ...setup.settings, actsFrom: 'own-host' };
  else if (word === 'packet') setup.watchdog = 'filter';
  else if (word === 'watchdog' && first === 'off') setup.settings = { ...setup.settings, isWatchdogOff: true };
  else if (word === 'forbid') setup.settings = { ...setup.settings, isKillForbidden: true };
  else if (word === 'lease') setup.settings = { ...setup.settings, lease: { lengthMs: Number(first), marginMs: 100 } };
  else if (word === 'first' && first === 'masters') setup.prepare.push((world) => beMasters(world, numbers));
  else if (word === 'first' && first === 'down') setup.prepare.push((world) => world.killServer(numbers[0] ?? 0));
  else if (word === 'first' && first === 'empty') setup.prepare.push((world) => world.server(numbers[0] ?? 0).lose());
  else return false;
  return true;
}

/** Makes each of them a master with its own lineage. The others follow the first one, or an unknown server. */
function beMasters(world: World, masters: readonly number[]): void {
  for (const [id, server] of world.servers) {
    const isMaster = masters.some((n) => world.server(n).id === id);
    if (isMaster) server.restart('master');
    else server.follow(masters[0] === undefined ? serverId('10.0.0.99:6379') : world.server(masters[0]).id);
    if (isMaster) server.lose();
  }
}

function open(setup: Setup, print: Session['print'], session: { current: Session | null }): Session {
  const world = new World({
    ...setup,
    watch: CORE_CHECKERS,
    prepare: (early) => setup.prepare.forEach((each) => each(early)),
    onEffect: (_monitor, effect) => {
      const { current } = session;
      if (effect.kind === 'saveDivergedWrites') current?.saved.push(effect.server);
      if (current === null || current.crashPoint?.(effect) !== true) return true;
      current.crashPoint = null;
      return false;
    },
  });
  return { world, print, crashPoint: null, requests: 0, saved: [], ...beginning(world) };
}

function beginning(world: World): Pick<Session, 'logStart' | 'beganAtMs'> {
  return { logStart: world.log.length, beganAtMs: world.now };
}

function execute(session: Session, line: string): void {
  for (const [pattern, act] of COMMANDS) {
    const match = pattern.exec(line);
    if (match !== null) return act(session, match.slice(1));
  }
  throw new Error(`unknown command: ${line}`);
}

/** Replaces addresses with the names that scenarios use. */
function withShortNames(text: string): string {
  return text
    .replaceAll(/10\.0\.0\.(\d+):6379/g, 'server $1')
    .replaceAll(/m:10\.0\.0\.(\d+)/g, 'monitor $1')
    .replaceAll(/10\.0\.0\.(\d+):26379/g, 'monitor $1')
    .replaceAll(/10\.0\.0\.(\d+)/g, 'host $1');
}
