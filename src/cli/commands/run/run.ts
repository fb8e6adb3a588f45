// `ts run`: runs a program as a member of an application group or, without a program, the agent of a command group.

import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { constants, hostname } from 'node:os';
import { Refusal } from 'quorate-client';
import type { CommandSettings } from '../../../engines/command/keys.js';
import { memberSocketOf } from '../../../engines/member/member-socket.js';
import { fingerprintSchema } from '../../../engines/member/member-state.js';
import { AppError, EXIT } from '../../../platform/errors.js';
import { whyNotRun } from '../../../platform/processes/executable.js';
import { systemTimers } from '../../../platform/timers.js';
import type { GroupOptions } from '../../client/session.js';
import { DEFAULT_CONFIG_FILE, readRunConfig } from '../../client/host-config.js';
import type { Io } from '../../terminal/io.js';
import { renderJsonLine } from '../../terminal/json-output.js';
import { timetableOf, type TimetableOptions } from './timetable.js';
import { Wrapper, type RunMode } from './wrapper.js';

interface RunOptions extends GroupOptions, Required<TimetableOptions> {
  readonly standby: boolean | undefined;
  readonly signal: string | undefined;
  readonly hook: string | undefined;
  readonly url: string | undefined;
  readonly health: string | undefined;
  readonly name: string | undefined;
  readonly role: string | undefined;
  readonly fingerprint: readonly string[] | undefined;
  readonly json: boolean | undefined;
}

export async function run(io: Io, command: readonly string[], options: RunOptions): Promise<number> {
  const { group } = options;
  if (group === undefined) throw usage('--group is required', 'Add --group NAME.');
  const mode = modeOf(options);
  if (mode.kind === 'job') checkJob(command, io.env['PATH']);
  const { dataDir, engine } = await readRunConfig(options.config ?? io.configFile ?? DEFAULT_CONFIG_FILE, group);
  if (engine !== (command.length > 0 ? 'app' : 'command')) {
    const hint = 'A group with engine: app needs a command after --. One with engine: command needs none.';
    throw usage(`the group ${group} has the engine ${engine}`, hint);
  }
  const stop = new AbortController();
  io.onStop?.(() => stop.abort());
  const context = {
    // Resolved lazily: at boot, the socket's directory may not exist yet.
    socket: () => memberSocketOf(dataDir, group),
    env: { ...io.env, QUORATE_GROUP: group },
    timers: io.timers ?? systemTimers,
    say: (text: string): void =>
      void io.stderr.write(options.json === true ? renderJsonLine({ group, text }) : `ts run: ${text}\n`),
    signal: stop.signal,
  };
  try {
    if (command.length === 0) return await runAgent(io, options, context);
    const identity = {
      name: options.name,
      role: options.role,
      fingerprint: fingerprintOf(options.fingerprint ?? [], mode),
    };
    return await new Wrapper({ ...context, command, mode, identity, health: urlOf('--health', options.health) }).run();
  } catch (cause) {
    if (!(cause instanceof Refusal)) throw cause;
    throw new AppError('E_NOT_ELIGIBLE', `the monitor rejected this member: ${cause.message}`, { cause });
  }
}

type RunContext = Omit<ConstructorParameters<typeof Wrapper>[0], 'command' | 'mode' | 'identity' | 'health'>;

async function runAgent(io: Io, options: RunOptions, context: RunContext): Promise<number> {
  const { groupsNamed, localConfigFile, readLocalConfig } = await import('../host/local-config.js');
  const { readConfig } = await import('../../../config/read.js');
  const { CommandAgent } = await import('../../../engines/command/agent.js');
  const config = readLocalConfig(io, options);
  const [group] = groupsNamed(config.groups, options.group);
  const settings = group?.engineKeys['command'] as CommandSettings;
  const env = { ...context.env, QUORATE_HOST: config.address };
  const lists = ({ groups }: typeof config, server: string): boolean =>
    groups.some(({ name, servers }) => name === options.group && servers.some((each) => each === server));
  // Rereads the file, so that adding a host does not require restarting the agent.
  const isListed = (server: string): boolean =>
    lists(config, server) || lists(readConfig(localConfigFile(io, options), { hostName: hostname() }), server);
  await new CommandAgent({ ...context, env, settings, isListed, leaseMs: group?.lease.lengthMs ?? 0 }).run();
  return EXIT.ok;
}

function modeOf(options: RunOptions): RunMode {
  const { standby, signal, hook, url, every, cron } = options;
  if ([standby, signal, hook, url, every, cron].filter((each) => each !== undefined).length > 1)
    throw usage(
      '--standby, --signal, --hook, --url, --every and --cron are mutually exclusive',
      'Use only one of them.',
    );
  const timetable = timetableOf(options);
  if (hook !== undefined) return { kind: 'hook', hook };
  if (url !== undefined) return { kind: 'url', url: urlOf('--url', url) ?? url };
  if (signal !== undefined) return { kind: 'signal', signal: signalOf(signal) };
  return timetable === null ? { kind: standby === true ? 'restart' : 'leader-only' } : { kind: 'job', ...timetable };
}

/** Any other program ends `ts run` if it cannot start. A job would stay `ok`, and use up one slot after another. */
function checkJob([program]: readonly string[], searchPath = '/bin:/usr/bin'): void {
  const problem = program === undefined ? null : whyNotRun(program, searchPath);
  if (problem !== null)
    throw usage(`the program ${program} ${problem}`, "Correct the command. For a shell's syntax, use: sh -c 'COMMAND'");
}

function signalOf(name: string): number {
  const found = Object.entries(constants.signals).find(([known]) => known === name || known === `SIG${name}`);
  if (found === undefined) throw usage(`--signal: unknown signal "${name}"`, 'For example: HUP or USR2.');
  return found[1];
}

function urlOf(option: string, text: string | undefined): string | undefined {
  if (text === undefined || (/^https?:/.test(text) && URL.canParse(text))) return text;
  throw usage(`${option}: "${text}" is not a valid URL`, 'For example: http://127.0.0.1:8080/role.');
}

/** Each hash is the beginning of what `sha256sum` prints. */
function fingerprintOf(files: readonly string[], mode: RunMode): Readonly<Record<string, string>> {
  const hashOf = (content: Buffer | string): string => createHash('sha256').update(content).digest('hex').slice(0, 12);
  const hashes = Object.fromEntries(files.map((file) => [file, hashOf(contentOf(file))]));
  if (mode.kind === 'job') hashes['the schedule'] = hashOf([mode.expression, mode.catchUpMs, mode.reruns].join());
  if (fingerprintSchema.safeParse(hashes).success) return hashes;
  throw usage('--fingerprint: the paths are too many or too long', 'Specify one file that lists their checksums.');
}

function contentOf(file: string): Buffer {
  try {
    return readFileSync(file);
  } catch (error) {
    throw usage(`--fingerprint: cannot read ${file}: ${String(error)}`, 'Specify files that this user can read.');
  }
}

function usage(problem: string, hint: string): AppError {
  return new AppError('E_USAGE', problem, { hint });
}
