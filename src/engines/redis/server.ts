// Implements the engine contract for one Redis server, by running probes and actions on its session.

import type { ActionResult, ProbeResult, ServerId } from '../../../sentinel/index.js';
import type { Mutex } from '../../platform/mutex.js';
import type { Advice, EngineServer, FenceResult, ReleaseOptions, ReleaseResult } from '../contract/engine.js';
import { isLoopback, splitAddress } from '../../platform/endpoint/host-port.js';
import { isThisHost, listenerOf, type Resolving } from '../../platform/endpoint/resolver.js';
import { openLineCoprocess } from '../../platform/processes/coprocess.js';
import { launcherFor } from '../../platform/processes/launcher.js';
import type { CopyRequest } from '../contract/diverged-writes.js';
import { reinitBy } from '../contract/jobs.js';
import { adviceFor, adviseOn, isPersistent } from './advice.js';
import { dismiss, killScript, fence, unfence, withholdFullSyncs } from './actions/fence.js';
import { audit, createAuditor, type AuditOptions } from './audit/audit.js';
import { Binding } from './audit/binding.js';
import type { Comparison } from './audit/comparison.js';
import type { Profiles } from './audit/fit.js';
import { bypassIn, Listeners, readPath, type ListenersOptions } from './audit/listeners.js';
import { NextStart, openFileInspector, type NextStartOptions } from './audit/next-start.js';
import { createRestoreDetector } from './backup/restored-by-hand.js';
import { copyDivergedWrites, copyContextOf } from './copy/copy-diverged-writes.js';
import { TallyLog } from './session/tallies.js';
import { follow, reinit } from './actions/follow.js';
import { ignoreLoss } from './connection/link.js';
import type { Failure } from './connection/failure.js';
import { hold, resume } from './actions/switchover.js';
import type { MasterLimits } from './limits/master-limits.js';
import { isFence, limitsIn, READ_LIMITS } from './limits/write-limits.js';
import { probe, ping } from './session/probe.js';
import { Route, type Routes } from './session/routes.js';
import { changePassword } from './actions/password.js';
import { promote } from './actions/promote.js';
import { release } from './actions/release.js';
import { createSession, sightingOf, type RedisPeer, type Session, type SessionOptions } from './session/session.js';
import type { AuditPace } from '../contract/audit-pace.js';
import type { IdentityCheck, Sighting } from '../contract/identity-check.js';

export interface RedisServerOptions
  extends Omit<SessionOptions, 'address'>,
    Pick<ListenersOptions, 'isWatchdogOff' | 'onOtherListener'>,
    Resolving {
  /** The source address for connections. By default the kernel chooses. */
  readonly localAddress?: string | undefined;
  readonly server: ServerId;
  /** Whether reports include audit findings. */
  readonly isAudited: boolean;
  readonly auditPace: AuditPace | undefined;
  readonly profiles: Profiles;
  readonly comparison: Comparison | null;
  readonly virtualAddresses: () => readonly string[];
  readonly routes: Routes;
  readonly limits: MasterLimits;
  readonly identities: IdentityCheck;
  /** Absent unless a monitor leads the group. */
  readonly inspectInTurn?: Mutex | undefined;
  /** Absent unless the caller is a monitor. */
  readonly upkeep?: Pick<NextStartOptions, 'inspector' | 'isLed' | 'log'> | undefined;
}

/** The share of its timeout that a promotion or unfence may spend waiting for the disk. */
const SAVE_FRACTION = 0.1;
const REINIT_MS = 10_000;

export function createRedisServer(options: RedisServerOptions): EngineServer {
  const { server, limits, tls, timers, isWatchdogOff, onOtherListener } = options;
  const isLocal = isOwn(options);
  const listeners = new Listeners({ server, isTls: tls !== null, isLocal, timers, isWatchdogOff, onOtherListener });
  const access = accessTo(options, listeners);
  const session = createSession(access);
  const upstream = upstreamFinder(options, session);
  options.comparison?.add(server, access);
  const binding = bindingOf(options, access);
  const observers = { nextStart: nextStartOf(options), tallyLog: new TallyLog(timers), listeners, binding };
  const report = reporter(options, access, observers);
  const query = querier(options, session, binding);
  const pingOrReport = (peer: RedisPeer) => ping(peer, report);
  const act = actor(server, session);
  const makeMaster = promoter(options, act);
  return {
    server,
    probe: (timeoutMs) => query(timeoutMs, report),
    ping: (timeoutMs) => query(timeoutMs, pingOrReport),
    limitFullSyncs: (rule) => session.limitFullSyncs(rule),
    promote: makeMaster,
    // A replica without a link refuses PSYNC, so it must become a fenced master.
    prepareSource: (timeoutMs) => makeMaster({ timeoutMs, isReturn: true }),
    fence: async ({ timeoutMs, saveTimeoutMs }) => {
      const saveLimits = saveTimeoutMs === undefined ? undefined : limits.saver(server, saveTimeoutMs);
      const task = (peer: RedisPeer): Promise<FenceResult> => fence(peer, saveLimits);
      const result = await session.run({ kind: 'action', timeoutMs, mayBeLate: true, task, otherwise: notFenced });
      return result.isDone ? result : { ...result, reason: `${server} ${result.reason}` };
    },
    withholdFullSyncs: (timeoutMs) => act(timeoutMs, withholdFullSyncs),
    startsFenced: () => listeners.isDirect && observers.nextStart?.isFenced === true,
    interrupt: (timeoutMs) => killScript(access, timeoutMs),
    leave: (timeoutMs) => act(timeoutMs, (peer) => promote(peer, { withholdsFullSyncs: true })),
    dismiss: (timeoutMs) => act(timeoutMs, dismiss),
    unfence: unfencer(options, act, listeners),
    follow: (master, { keepsClients, timeoutMs }) =>
      act(timeoutMs, (peer) => follow(peer, { ...upstream(master), keepsClients })),
    copyDivergedWrites: copier(session, access, observers),
    advise: (timeoutMs) => advise(session, access, timeoutMs),
    isPersistent: (timeoutMs) => session.run({ kind: 'query', timeoutMs, task: isPersistent, otherwise: () => null }),
    hold: (forMs, timeoutMs) => act(timeoutMs, (peer) => hold(peer, forMs)),
    resume: ({ disconnectsClients, timeoutMs }) => act(timeoutMs, (peer) => resume(peer, disconnectsClients)),
    changePassword: (change) => {
      const request = { ...change, user: options.auth.user ?? 'default', isAlone: session.watchActions() };
      return act(change.timeoutMs, (peer) =>
        changePassword(peer, { ...request, askAboutFile: fileAsker(options, peer, change.timeoutMs) }),
      );
    },
    runJob: (job) => reinitBy(job, (master) => act(REINIT_MS, (peer) => reinit(peer, upstream(master)))),
    release: (request) => releaseServer(session, options, request),
    onConnectionLost: (listener) => session.onLost(listener),
    onProcess: (listener) => session.onIdentified(({ processId }) => void (processId !== null && listener(processId))),
    findBypass: (timeoutMs) => {
      const task = async ({ link }: RedisPeer) => bypassIn(await readPath(link, splitAddress(server).port));
      return session.run({ kind: 'query', timeoutMs, task, otherwise: () => null });
    },
    onNewSockets: (listener) => void (binding !== null && (binding.onChange = listener)),
    hasOtherListener: () => listeners.hasOther,
    close: () => close(options, session, observers),
  };
}

/** Whether the server is this monitor's own, and not another monitor's. */
function isOwn({ server, resolver }: RedisServerOptions): boolean {
  return splitAddress(server).host === resolver?.self.address;
}

/** Also offers the server to the other monitors' identity checks. */
function accessTo(options: RedisServerOptions, listeners: Listeners): AuditOptions {
  const { server, profiles, routes, identities, auth, tls, renamed, clientName, timers, hasLeases = false } = options;
  const { host, port } = splitAddress(server);
  const address = { host, port, localAddress: options.localAddress, resolver: options.resolver };
  identities.offer(server, (timeoutMs) => observe({ address, auth, tls, renamed, clientName, timers }, timeoutMs));
  // Spelled out, because V8 would give the result of each spread a hidden class of its own.
  return {
    server,
    address,
    profiles,
    comparison: options.comparison,
    auth,
    tls,
    renamed,
    clientName,
    timers,
    hasLeases,
    confirm: (sighting, address) => identities.confirm(server, sighting, address),
    onClosed: () => identities.noteClosed(server),
    route: new Route({
      server,
      routes,
      memberAt: (id) => identities.memberAt(id),
      isTls: tls !== null,
      listeners,
      timers,
    }),
  };
}

/** Null for the server of another monitor. */
function nextStartOf(options: RedisServerOptions): NextStart | null {
  const { server, resolver, timers, upkeep } = options;
  if (upkeep === undefined || !isOwn(options)) return null;
  return new NextStart({ ...upkeep, server: listenerOf(server, resolver?.self), timers });
}

/** Null unless this monitor leads the server on its host. Hosts on loopback addresses share one port, and are demos. */
function bindingOf(options: RedisServerOptions, access: SessionOptions): Binding | null {
  const { server, upkeep, hasLeases, virtualAddresses } = options;
  const isLed = upkeep !== undefined && hasLeases === true && isOwn(options) && !isLoopback(access.address.host);
  return isLed ? new Binding({ server, access, virtualAddresses, log: upkeep.log }) : null;
}

interface Observers {
  readonly binding: Binding | null;
  readonly nextStart: NextStart | null;
  readonly tallyLog: TallyLog;
  readonly listeners: Listeners;
}

/** A probe that adds the audit's findings, and records the server's original settings in the same round trip. */
function reporter(options: RedisServerOptions, access: AuditOptions, observers: Observers) {
  const { nextStart, tallyLog, listeners, binding } = observers;
  const { server, limits, timers, isAudited, auditPace } = options;
  const withFindings = createAuditor({
    server,
    timers,
    auditPace,
    audit: (request) => audit(access, request),
    otherFindings: () => [
      ...(nextStart?.findings ?? []),
      ...[listeners.obstacle, binding?.finding].flatMap((each) => each ?? []),
    ],
  });
  return async (peer: RedisPeer): Promise<ProbeResult> => {
    const [, result] = await Promise.all([
      options.hasLeases === true ? listeners.read(peer.link, peer.identity.runId) : null,
      probe(peer),
      limits.found?.note(server, peer.link),
    ]);
    if (result.kind !== 'answered') return result;
    if (listeners.isDirect) await binding?.cover(peer);
    // The file is found through the process that has the port. That of a proxy would lead to a file of the host.
    if (listeners.isDirect) nextStart?.note(peer.link, result);
    if (options.hasLeases === true) void tallyLog.note(peer, result).catch(ignoreLoss);
    const { watchdog } = listeners;
    const report = watchdog === undefined ? result : { ...result, watchdog };
    return isAudited ? withFindings(report) : report;
  };
}

async function close(options: RedisServerOptions, session: Session, { nextStart }: Observers) {
  const { server, profiles, comparison, routes } = options;
  comparison?.delete(server);
  profiles.delete(server);
  routes.delete(server);
  await Promise.all([nextStart?.close(), session.close()]);
}

function actor(server: ServerId, session: Session) {
  return async (timeoutMs: number, task: (peer: RedisPeer) => Promise<ActionResult>): Promise<ActionResult> => {
    const result = await session.run({ kind: 'action', timeoutMs, task, otherwise: ({ why }) => notDone(why) });
    return result.isDone ? result : { ...result, reason: `${server} ${result.reason}` };
  };
}

function promoter({ server, limits }: RedisServerOptions, act: ReturnType<typeof actor>): EngineServer['promote'] {
  return ({ timeoutMs, ...request }) => {
    const saveLimits = limits.saver(server, SAVE_FRACTION * timeoutMs);
    return act(timeoutMs, (peer) => promote(peer, { ...request, saveLimits }));
  };
}

function unfencer(
  { server, limits }: RedisServerOptions,
  act: ReturnType<typeof actor>,
  listeners: Listeners,
): EngineServer['unfence'] {
  return async ({ timeoutMs, isWanted, waivedReplicas }) => {
    let given = limits.of(server, waivedReplicas);
    // Limits found on a writable server are the operator's, also after a restart of the monitor.
    const task = async (peer: RedisPeer): Promise<ActionResult> => {
      const { obstacle } = listeners;
      if (obstacle !== null) return notDone(`${obstacle.problem}; ${obstacle.hint}`);
      const found = limitsIn(await peer.link.call(...READ_LIMITS));
      if (found !== null && !isFence(found)) {
        await limits.saver(server, SAVE_FRACTION * timeoutMs)(found);
        given = limits.of(server, waivedReplicas);
      }
      return unfence(peer, given, isWanted);
    };
    const result = await act(timeoutMs, task);
    if (result.isDone) limits.noteGiven(server, given);
    return result;
  };
}

function querier(options: RedisServerOptions, session: Session, binding: Binding | null) {
  const { server, resolver, timers, inspectInTurn: inTurn } = options;
  const isInspected = inTurn !== undefined && isOwn(options);
  const detect =
    isInspected && createRestoreDetector({ server: listenerOf(server, resolver?.self), session, timers, inTurn });
  return (timeoutMs: number, task: (peer: RedisPeer) => Promise<ProbeResult>): Promise<ProbeResult> => {
    const asked = session.run({ kind: 'query', timeoutMs, task, otherwise: resultOf });
    const result = binding === null ? asked : asked.then((first) => binding.recover(first));
    return detect === false ? result : result.then(detect);
  };
}

function resultOf({ result }: Failure): ProbeResult {
  return result;
}

async function releaseServer(
  session: Session,
  options: RedisServerOptions,
  { mayUnfence, timeoutMs }: ReleaseOptions,
): Promise<ReleaseResult> {
  const { server, limits } = options;
  const request = { mayUnfence, found: limits.found?.of(server) ?? {}, ...limits.saved(server) };
  const result = await session.run<ReleaseResult>({
    kind: 'action',
    timeoutMs,
    task: (peer) => release(peer, { ...request, askAboutFile: fileAsker(options, peer, timeoutMs) }),
    otherwise: ({ why }) => ({ isDone: false, reason: why }),
  });
  if (!result.isDone) return { isDone: false, reason: `${server} ${result.reason}` };
  limits.found?.forget(server);
  return { isDone: true, warning: result.warning && `${server} ${result.warning}` };
}

function fileAsker({ server, resolver, timers }: RedisServerOptions, { link }: RedisPeer, timeoutMs: number) {
  return async (verb: string, file: string): Promise<string> => {
    if (!isThisHost(splitAddress(server).host, resolver)) return 'skipped its host has no monitor';
    const path = await readPath(link, splitAddress(server).port);
    if (path === undefined) return 'failed the server is busy';
    if (path.kind !== 'direct') return 'skipped the process at its address may be a proxy';
    const program = openLineCoprocess({ launcher: launcherFor('quorate-process'), timers });
    const request = `${verb} ${listenerOf(server, resolver?.self)} ${Buffer.from(file).toString('hex')}`;
    const answer = await program.ask(request, timeoutMs / 2);
    await program.close();
    return answer.isAnswered ? answer.line : `failed ${answer.reason}`;
  };
}

async function observe(access: SessionOptions, timeoutMs: number): Promise<Sighting | null> {
  const session = createSession(access);
  const task = ({ identity }: RedisPeer) => Promise.resolve(sightingOf(identity));
  return session.run({ kind: 'query', timeoutMs, task, otherwise: sightingOf }).finally(() => void session.close());
}

function copier(session: Session, options: AuditOptions, { tallyLog }: Observers) {
  return (request: CopyRequest) =>
    copyDivergedWrites(copyContextOf({ session, request, tallies: tallyLog.tallies, options, server: options.server }));
}

function upstreamFinder({ auth, identities }: RedisServerOptions, session: Session) {
  const usedPasswords = passwordsUsedBy(session);
  return (master: ServerId) => ({ master, address: identities.addressOf(master), auth, usedPasswords });
}

function passwordsUsedBy(session: Session): ReadonlySet<string> {
  const used = new Set<string>();
  session.onIdentified(({ password }) => {
    if (password !== null) used.add(password);
  });
  return used;
}

async function advise(session: Session, access: AuditOptions, timeoutMs: number): Promise<readonly Advice[]> {
  const [advice, { setup }, ofFile] = await Promise.all([
    session.run({ kind: 'query', timeoutMs, task: adviseOn, otherwise: adviceFor }),
    audit(access, { triesWrite: false }),
    checkNextStart(session, access, timeoutMs),
  ]);
  const found = [...(setup ?? []), ...ofFile].map(({ problem, hint, cause }) => ({
    problem: cause === undefined ? problem : `${problem}: ${cause}`,
    hint,
  }));
  return [...found, ...advice];
}

/** Changes nothing, and leaves the fence to the monitor, which adds it to the file. */
async function checkNextStart(session: Session, { server, address, timers }: AuditOptions, timeoutMs: number) {
  if (!isThisHost(address.host, address.resolver)) return [];
  const inspector = openFileInspector(timers);
  const listener = listenerOf(server, address.resolver?.self);
  const nextStart = new NextStart({ server: listener, inspector: () => inspector, isLed: () => false, timers });
  const task = async ({ link, identity }: RedisPeer) =>
    (await readPath(link, splitAddress(server).port))?.kind === 'direct' ? nextStart.check(link, identity.runId) : [];
  return session
    .run({ kind: 'query', timeoutMs, task, otherwise: () => [] })
    .finally(() => void inspector.program.close());
}

function notDone(reason: string): ActionResult {
  return { isDone: false, reason };
}

function notFenced({ isAnswer, result, why }: Failure): FenceResult {
  const isSilent = result.kind === 'silent' && isAnswer !== true;
  return { isDone: false, reason: why, server: result.kind === 'refused' ? 'gone' : isSilent ? 'silent' : 'answers' };
}
