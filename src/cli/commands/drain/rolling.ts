import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import type { GroupDocument } from '../../../api/group.js';
import { splitAddress } from '../../../platform/endpoint/host-port.js';
import { AppError, EXIT } from '../../../platform/errors.js';
import { drainText } from '../../../texts/maintenance-text.js';
import { printable } from '../../../platform/values/printable.js';
import type { MonitorClient } from '../../client/monitor-client.js';
import { operatorName } from '../../client/operator.js';
import { retry } from '../../client/retry.js';
import type { Io } from '../../terminal/io.js';
import { awaitAll, readGroups, readWaitMs, troubleOf, type WaitOptions } from './await-groups.js';
import { askHost, checkHost, drainHost, PASSING, post, undrainGroups, verdictOf, type Draining } from './drain.js';

interface RollingOptions extends WaitOptions {
  readonly resume: string | undefined;
}

/** Each run owns its drains under a name of its own, which begins like this. */
const OWNER_PREFIX = 'rolling-';

/** How long a fault may last before a run gives up, unless `--timeout` is shorter; in ms. */
const SHORT_FAULT_MS = 30_000;

/** `ts rolling -- COMMAND`: runs the command for each host while that host is drained. It stops at the first failure. */
export async function rolling(io: Io, command: readonly string[], options: RollingOptions): Promise<number> {
  readWaitMs(options);
  const groups = await readGroups(io, options);
  const hosts = hostsOf(groups, options);
  const [first = ''] = hosts;
  const isTakeover = await mayTakeOver(io, options, { groups, first });
  // The host at which a run has stopped may be the trouble, and the command may be its repair.
  if (!isTakeover) await requireWell(io, options);
  const owner = `${OWNER_PREFIX}${randomBytes(4).toString('hex')} (${operatorName(io.env).slice(0, 64)})`;
  const say = (line: string): void => void io.stdout.write(`${printable(line)}\n`);
  for (const [place, host] of hosts.entries()) {
    const words = command.map((word) => word.replaceAll('{host}', host));
    say(`Host ${place + 1} of ${hosts.length}, ${host}: ${words.join(' ')}`);
    if (options.dryRun === true) continue;
    const resume = `--resume ${hosts.slice(place).join(',')}`;
    const reason = `if that ts rolling has ended, repeat it with ${resume}`;
    const draining = { host, claim: { owner, reason, force: isTakeover && place === 0 }, say };
    const advice = `To continue, repeat the command with ${resume}. To give up: ts undrain ${host} --force.`;
    io.setLastWords?.(`\nts: interrupted. ${host} may still be drained, and its command may still run. ${advice}\n`);
    await rollHost(io, options, draining, words).catch(async (cause: unknown) => {
      if (!(cause instanceof AppError) || cause.code === 'E_NOT_OWNER') throw cause;
      const found = await askHost(io, host, options, checkHost).catch(() => null);
      const state = found === null ? 'may still be drained' : found.is_drained ? 'is still drained' : 'is not drained';
      const hint = `${host} ${state}, and the hosts after it are untouched. ${advice}`;
      throw new AppError(cause.code, cause.message, { hint, cause });
    });
  }
  say(options.dryRun === true ? 'Nothing was changed.' : `All ${hosts.length} hosts are done, and all is well.`);
  return EXIT.ok;
}

/** The hosts of `--resume`; otherwise all, those with the most masters last. */
function hostsOf(groups: readonly GroupDocument[], { resume }: RollingOptions): readonly string[] {
  const all = new Set(groups.flatMap(({ monitors }) => monitors.map(({ monitor }) => splitAddress(monitor).host)));
  if (resume !== undefined) {
    const named = [...new Set(resume.split(','))];
    const unknown = named.find((host) => !all.has(host));
    if (unknown === undefined) return named;
    throw new AppError('E_USAGE', `--resume: "${unknown}" is not a host of this cluster`, {
      hint: `The hosts are ${[...all].join(',')}.`,
    });
  }
  const masters = groups.flatMap(({ master, servers }) => servers.filter(({ server }) => server === master));
  const countOn = (host: string): number => masters.filter((each) => each.host === host).length;
  return [...all].toSorted((a, b) => countOn(a) - countOn(b));
}

/** Whether the run resumes at a host that an earlier run has left drained. Throws AppError E_NOT_OWNER for any other drain. */
async function mayTakeOver(
  io: Io,
  options: RollingOptions,
  { groups, first }: { readonly groups: readonly GroupDocument[]; readonly first: string },
): Promise<boolean> {
  const notes = groups.flatMap((group) => group.notes).filter(({ kind }) => kind === 'host-drained');
  const drained = new Set(notes.map(({ monitor }) => splitAddress(String(monitor)).host));
  for (const host of drained) {
    const { drain } = await askHost(io, host, options, checkHost);
    const isResumed = options.resume !== undefined && host === first && drain?.owner.startsWith(OWNER_PREFIX) === true;
    if (drain === null || isResumed) continue;
    throw new AppError('E_NOT_OWNER', `${host} is ${drainText(drain)}`, {
      hint: `If the work there has ended: ts undrain ${host} --force.`,
    });
  }
  return options.resume !== undefined && drained.has(first);
}

function requireWell(io: Io, options: RollingOptions): Promise<void> {
  return retry(io, { codes: ['E_UNSAFE'], timeoutMs: Math.min(5000, readWaitMs(options)) }, async () => {
    const trouble = await firstTrouble(io, options, null);
    if (trouble === null) return;
    throw new AppError('E_UNSAFE', `not all is well: ${trouble}`, {
      hint: 'ts show server says what to repair first.',
    });
  });
}

async function firstTrouble(io: Io, options: RollingOptions, drained: string | null): Promise<string | null> {
  return (await readGroups(io, options)).flatMap((group) => troubleOf(group, drained) ?? [])[0] ?? null;
}

/** The mark is removed last: until all groups are well again, it keeps others from draining the next host. */
async function rollHost(io: Io, options: RollingOptions, given: Draining, words: readonly string[]): Promise<void> {
  const { host, say } = given;
  const owned = { ...given, claim: { ...given.claim, force: false } };
  const codes = [...PASSING, 'E_NOT_STEERED', 'E_UNREACHABLE'] as const;
  const persist = (timeoutMs: number, ask: (client: MonitorClient) => Promise<unknown>): Promise<unknown> =>
    retry(io, { codes, timeoutMs: Math.min(timeoutMs, readWaitMs(options)) }, () => askHost(io, host, options, ask));
  if (given.claim.force) await persist(SHORT_FAULT_MS, (client) => post(client, '/api/v1/host/drain', given.claim));
  await persist(SHORT_FAULT_MS, async (client) => {
    const found = await drainHost(io, client, owned);
    if (!found.is_safe) throw new AppError('E_UNSAFE', verdictOf(host, found).join(' '));
  });
  await runFor(io, host, words);
  await persist(Number.POSITIVE_INFINITY, (client) => undrainGroups(io, client, owned));
  await awaitAll(io, options, () => firstTrouble(io, options, host));
  await persist(SHORT_FAULT_MS, (client) => post(client, '/api/v1/host/undrain', owned.claim));
  say(`${host} is back in service.`);
}

async function runFor({ env }: Io, host: string, [program = '', ...words]: readonly string[]): Promise<void> {
  const child = spawn(program, words, { stdio: 'inherit', env: { ...env, QUORATE_HOST: host } });
  const problem = await once(child, 'exit').then(
    () => (child.exitCode === 0 ? null : `it has ended with ${child.exitCode ?? child.signalCode}`),
    String,
  );
  if (problem !== null) throw new AppError('E_UNSAFE', `the command for ${host} has failed: ${problem}`);
}
