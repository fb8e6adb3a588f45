import type { HostDocument, HostGroupDocument } from '../../../api/documents/forecast/host.js';
import { joinAddress } from '../../../endpoint/host-port.js';
import { parseAddress } from '../../../endpoint/typed-address.js';
import { AppError, EXIT } from '../../../platform/errors.js';
import { pause, systemTimers } from '../../../platform/timers.js';
import { printable } from '../../../values/printable.js';
import { changeAnswer } from '../../client/answer-shapes.js';
import { parseMonitorAddress } from '../../client/monitor-address.js';
import type { MonitorClient } from '../../client/monitor-client.js';
import type { DrainOptions } from '../../client/options.js';
import { groupPath } from '../../client/questions.js';
import { askMonitors, listMonitors } from '../../client/session.js';
import type { CommonOptions } from '../../client/session.js';
import { fields, flag, list, nullable, text } from '../../client/shape.js';
import type { Io } from '../../terminal/io.js';
import { renderJson } from '../../terminal/json-output.js';

const hostAnswer = fields<HostDocument>({
  monitor: text,
  is_drained: flag,
  is_safe: flag,
  groups: list(fields<HostGroupDocument>({ group: text, engine: text, leads: flag, obstacle: nullable(text) })),
});

/** A group may need a moment to get over a late answer, or over a move, in ms. */
const PATIENCE_MS = { before: 2000, after: 30_000 };

/** `ts drain HOST`: moves everything that the host leads, if every group can do without it. */
export async function drain(io: Io, host: string, options: DrainOptions): Promise<number> {
  const say = (line: string): void =>
    void (options.json === true ? io.stderr : io.stdout).write(`${printable(line)}\n`);
  const found = await askHost(io, host, options, async (client) => {
    if (options.check === true) return checkHost(client);
    const before = await awaitHost(io, client, PATIENCE_MS.before, hasNoObstacle);
    if (!hasNoObstacle(before)) return before;
    await moveAll(io, client, { host, groups: before.groups, say });
    return awaitHost(io, client, PATIENCE_MS.after, ({ is_safe }) => is_safe);
  });
  if (options.json === true) io.stdout.write(renderJson(found));
  else for (const line of verdictOf(host, found)) say(line);
  return found.is_safe ? EXIT.ok : EXIT.failed;
}

/** `ts undrain HOST`: lets the host take part as before. No master moves back. */
export async function undrain(io: Io, host: string, options: CommonOptions): Promise<number> {
  await askHost(io, host, options, async (client) => {
    await post(client, '/api/v1/host/undrain');
    const failures: string[] = [];
    for (const { group } of (await checkHost(client)).groups) {
      const done = await post(client, `${groupPath(group)}/undrain`).catch((error: unknown) => {
        if (!(error instanceof AppError)) throw error;
        failures.push(error.message);
        return null;
      });
      if (done?.startsWith('Nothing') === false) io.stdout.write(`${printable(`${group}: ${done}`)}\n`);
    }
    const hint = `${host} is not marked as drained any more. Repair that, and run ts undrain ${host} again.`;
    if (failures.length > 0) throw new AppError('E_NOT_STEERED', failures.join('; '), { hint });
  });
  io.stdout.write(`${host} is back in service.\n`);
  return EXIT.ok;
}

/** Asks the monitor of that host, at the HTTP port of the monitors that `ts` knows. */
export async function askHost<T>(
  io: Io,
  host: string,
  options: CommonOptions,
  ask: (client: MonitorClient) => Promise<T>,
): Promise<T> {
  const given = parseAddress(host);
  const [known = ''] = await listMonitors(io, options);
  return askMonitors(
    io,
    { ...options, monitor: [joinAddress(given.host, given.port ?? parseMonitorAddress(known).port)] },
    ask,
  );
}

/** What a restart of the monitor's host would do. */
export function checkHost(client: MonitorClient): Promise<HostDocument> {
  return client.get('/api/v1/host', hostAnswer);
}

/** Asks for a change that has no fields. @returns what was done, in words */
export async function post(client: MonitorClient, path: string): Promise<string> {
  return (await client.change('POST', path, { body: {}, read: changeAnswer })).text;
}

interface Moving {
  readonly host: string;
  readonly groups: readonly HostGroupDocument[];
  readonly say: (line: string) => void;
}

async function moveAll(io: Io, client: MonitorClient, { host, groups, say }: Moving): Promise<void> {
  const timers = io.timers ?? systemTimers;
  await post(client, '/api/v1/host/drain');
  for (const [place, { group, engine, leads }] of groups.entries()) {
    const [step, beganAtMs] = [`[${place + 1}/${groups.length}] ${group} (${engine})`, timers.nowMs()];
    if (leads) say(`${step}: moving ...`);
    await awaitHost(io, client, PATIENCE_MS.before, (found) => found.groups[place]?.obstacle === null);
    const done = await post(client, `${groupPath(group)}/drain`).catch((cause: unknown) => {
      if (!(cause instanceof AppError)) throw cause;
      const hint = `${host} is NOT safe to restart. Run ts drain ${host} again, or give up: ts undrain ${host}.`;
      throw new AppError(cause.code, `${group} is not drained: ${cause.message}`, { hint, cause });
    });
    say(`${step}: ${done}${leads ? ` (${Math.round(timers.nowMs() - beganAtMs)} ms)` : ''}`);
  }
}

/** @returns the last answer, also if it is not as wanted */
async function awaitHost(
  { timers = systemTimers }: Io,
  client: MonitorClient,
  limitMs: number,
  isWanted: (host: HostDocument) => boolean,
): Promise<HostDocument> {
  const untilMs = timers.nowMs() + limitMs;
  for (;;) {
    const found = await checkHost(client);
    if (isWanted(found) || timers.nowMs() >= untilMs) return found;
    await pause(timers, 100);
  }
}

function hasNoObstacle({ groups }: HostDocument): boolean {
  return groups.every(({ obstacle }) => obstacle === null);
}

function verdictOf(host: string, found: HostDocument): readonly string[] {
  if (found.is_safe) return [`${host} is safe to restart.${found.is_drained ? ` After that: ts undrain ${host}` : ''}`];
  const lines = found.groups.flatMap(({ group, leads, obstacle }) => {
    if (obstacle !== null) return `${group} cannot do without it: ${obstacle}.`;
    return leads ? `${group} is led or served from there.` : [];
  });
  const advice = hasNoObstacle(found) ? `Run ts drain ${host} first.` : 'ts show server says what to repair first.';
  return [...lines, `${host} is NOT safe to restart. ${advice}`];
}
