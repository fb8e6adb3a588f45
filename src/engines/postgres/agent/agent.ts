// The agent for one group's local server: executes the monitor's commands, enforces its lease, and maintains it.

import { existsSync } from 'node:fs';
import type { CoreConfig } from '../../../../sentinel/index.js';
import { errorMessage } from '../../../platform/errors.js';
import type { GroupNote } from '../../contract/engine.js';
import { progressReporter, type JobResult } from '../../contract/jobs.js';
import type { AgentStatus, AgentResponse, AgentCommand, Problem, AgentRequest } from '../agent-link/protocol.js';
import { contentOf, readPidFile, standbySignal } from '../host/data-directory.js';
import { unloggedTables } from '../host/databases.js';
import { openLocal, using } from '../host/connect.js';
import { sharedRulesOf } from '../host/hba.js';
import { followedBy, isStreaming, type Facts } from '../sql/facts.js';
import { Fitness } from './fitness/fitness.js';
import { runJob } from './jobs/run-job.js';
import { otherCluster, loginAdvice } from './maintenance/adoption.js';
import { Archiving } from './maintenance/archiving.js';
import { DiskCheck } from './maintenance/disk-check.js';
import { LeaderKey } from './maintenance/leader-key.js';
import { createMutex } from '../../../platform/mutex.js';
import { pause } from '../../../platform/timers.js';
import { OtherCluster, copy, detach, follow, promote, type Call } from './commands.js';
import { LeaseGuard } from './lease-guard.js';
import { ServerParameters } from './maintenance/parameters.js';
import type { Upstream } from './passfile.js';
import { Listing } from './pgbackrest/listing.js';
import { isAdopted } from './rejoin/copy-data.js';
import { overwriteOf } from './rejoin/overwrite.js';
import { Rejoin } from './rejoin/rejoin.js';
import { release } from './release.js';
import { HbaFence } from './server/hba-fence.js';
import { Postmaster, type PostmasterOptions } from './server/postmaster.js';
import { Sessions } from './server/sessions.js';
import { Writes } from './server/writes.js';
import { requireTrusted, trustedPart, unlistedConcern, type Listed } from './trust.js';
import { Reconciler, PREPARING } from './maintenance/reconciler.js';
import type { AgentContext } from './maintenance/context.js';
import { noteWaiting, syncNamesNow } from './maintenance/standbys.js';
import { Watchdog } from './maintenance/watchdog.js';

export interface AgentOptions extends PostmasterOptions {
  readonly config: Pick<CoreConfig, 'servers' | 'voters' | 'lease'> & { readonly name: string };
  /** The members that root's file lists now. */
  readonly listed: () => Listed;
}

const WATCHDOG_INTERVAL_MS = 500;
const RECONCILE_INTERVAL_MS = 1000;
/** The loops use this interval while the server is starting or being prepared. */
const FAST_INTERVAL_MS = 50;
/** How long a postmaster may take to exit after closing its port. */
const EXIT_MS = 20;

/** The commands that stop writes. They are executed however late they arrive. */
const FENCES: ReadonlySet<AgentCommand['kind']> = new Set(['fence', 'suspend', 'kill']);

/** For the fences that the agent starts by itself. */
const OWN_CALL: Call = { leftMs: () => 0, signal: AbortSignal.abort(), send: () => Promise.resolve() };

export class Agent {
  readonly #context: AgentContext;
  readonly #watchdog: Watchdog;
  readonly #disks: DiskCheck;
  readonly #fitness: Fitness;
  readonly #guard: LeaseGuard;
  readonly #leaderKey: LeaderKey;
  readonly #reconciler: Reconciler;
  readonly #parameters: ServerParameters;
  readonly #listing: Listing;
  readonly #groupName: string;
  /** A cancelled job may still be cleaning up. */
  readonly #inJobOrder = createMutex();
  readonly #withLock = createMutex();
  readonly #listed: () => Listed;
  /** The group as the monitor reported it. `#group` is the trusted subset. */
  #reported: GroupNote;
  #group: GroupNote;
  #lastContactAtMs: number | null = null;
  /** Incremented before and after each command that changes the server's upstream. */
  #changes = 0;
  #fenceSentAtMs = 0;
  /** A master that turned out to have a different system identifier. */
  #foreignMaster: GroupNote['master'] = null;
  #isDetaching = false;
  #isClosed = false;
  /** The loops rest from the start of a release until a monitor runs the group again. */
  #isReleased = false;
  #busyLoops = 0;

  constructor(options: AgentOptions) {
    const { site, log, config } = options;
    const startedAtMs = site.timers.nowMs();
    this.#group = { servers: config.servers, voters: config.voters, master: null };
    this.#reported = this.#group;
    this.#listed = options.listed;
    const group = (): GroupNote => this.#group;
    const [postmaster, sessions] = [new Postmaster(options), new Sessions(site)];
    const hbaFence = new HbaFence({
      site,
      sessions,
      members: () => [...group().servers, ...group().voters],
      sharedRules: () => (this.#lastContactAtMs === null ? null : sharedRulesOf(site)),
    });
    const syncNames = (facts: Facts): string => {
      const hasWaited = noteWaiting({ site, group }, facts);
      return syncNamesNow({ site, group }, { ...facts, sync_names: '' }, { isLongAlone: false, hasWaited });
    };
    const writes = new Writes({
      site,
      log,
      postmaster,
      sessions,
      hbaFence,
      syncNames,
      servers: () => this.#reported.servers,
    });
    const context = {
      site,
      log,
      postmaster,
      sessions,
      hbaFence,
      writes,
      group,
      rejoin: new Rejoin({ site, log, postmaster }),
    };
    const leaseMs = (): number => group().policy?.leaseMs ?? config.lease?.lengthMs ?? 0;
    this.#disks = new DiskCheck({ site, leaseMs });
    const leaderKey = new LeaderKey(context);
    const watchdog = new Watchdog({
      ...context,
      disks: this.#disks,
      isGroupKnown: () => this.#lastContactAtMs !== null,
      lastContactAtMs: () => this.#lastContactAtMs ?? startedAtMs,
      isUnfit: () => this.#reconciler.readiness.isUnfit || this.#fitness.isUnfit(),
      mayStart: () => !leaderKey.isInDoubt(),
    });
    this.#context = context;
    this.#watchdog = watchdog;
    this.#leaderKey = leaderKey;
    this.#reconciler = new Reconciler({ ...context, watchdog, leaderKey, leaseMs, changer: () => this.#changer() });
    this.#parameters = new ServerParameters(context);
    this.#fitness = new Fitness(context);
    this.#listing = new Listing(site);
    this.#groupName = config.name;
    this.#guard = new LeaseGuard({
      site,
      log,
      fence: () => this.#execute({ kind: 'fence' }, OWN_CALL),
      // A server that is still starting accepts no writes, and will be a standby.
      suspend: async () =>
        isAdopted(site) && readPidFile(site)?.status !== 'starting' && this.#act({ kind: 'suspend' }, OWN_CALL),
    });
    this.#startLoops();
  }

  #startLoops(): void {
    const [context, watchdog, { postmaster }] = [this.#context, this.#watchdog, this.#context];
    void this.#repeat(WATCHDOG_INTERVAL_MS, () => watchdog.check());
    void this.#repeat(RECONCILE_INTERVAL_MS, () => this.#leaderKey.reconcile(watchdog.facts));
    // Only the monitor knows the current members.
    void this.#repeat(RECONCILE_INTERVAL_MS, async () =>
      this.#lastContactAtMs === null ? undefined : this.#reconciler.run(),
    );
    void this.#repeat(RECONCILE_INTERVAL_MS, async () => {
      if (watchdog.facts === null || postmaster.isRestarting || this.#lastContactAtMs === null) return;
      await this.#parameters.reconcile(watchdog.facts);
    });
    void this.#repeat(RECONCILE_INTERVAL_MS, async () => {
      if (watchdog.facts === null || postmaster.isRestarting || this.#lastContactAtMs === null) return;
      await this.#fitness.reconcile(watchdog.facts);
    });
    const archiving = new Archiving(context);
    void this.#repeat(RECONCILE_INTERVAL_MS, async () =>
      watchdog.facts === null || postmaster.isRestarting ? undefined : archiving.reconcile(watchdog.facts),
    );
  }

  /** Returns the final response. Never rejects. */
  async handle({ command, sentAtMs }: AgentRequest, call: Call): Promise<AgentResponse> {
    try {
      // Commands use separate connections, so one sent before a fence may arrive after it.
      if (FENCES.has(command.kind)) this.#fenceSentAtMs = Math.max(sentAtMs, this.#fenceSentAtMs);
      else if (call.leftMs() <= 0 || (command.kind === 'unfence' && sentAtMs < this.#fenceSentAtMs))
        throw new Error('received the command too late');
      return (await this.#execute(command, call)) ?? { kind: 'done' };
    } catch (error) {
      if (error instanceof OtherCluster) this.#foreignMaster = error.master;
      this.#context.log.warn({ command: command.kind, reason: errorMessage(error) }, 'agent command failed');
      return { kind: 'failed', reason: errorMessage(error).slice(0, 500) };
    }
  }

  /** Null on the master, or while none is known. */
  upstream(): Upstream | null {
    const { facts } = this.#watchdog;
    const server = this.#group.master ?? (facts === null ? null : followedBy(facts));
    if (server === null || server === this.#context.site.server) return null;
    return { server, isStreaming: facts !== null && isStreaming(facts) };
  }

  /** Await this before a stop. It takes the rest of the lease, or longer while the master cannot be stopped. */
  untilRelieved(): Promise<void> {
    return this.#guard.untilRelieved();
  }

  /** Leaves the server running. */
  close(): void {
    this.#isClosed = true;
    this.#guard.close();
    this.#leaderKey.close();
    this.#context.rejoin.close();
    this.#context.sessions.close();
  }

  async #execute(command: AgentCommand, call: Call): Promise<AgentResponse | void> {
    const { site, rejoin, postmaster } = this.#context;
    // A promotion repeats these settings, because it may overtake the status request that changed them.
    if ('commits' in command) Object.assign(site.settings, command.commits);
    if ('shared' in command) Object.assign(site.settings, command.shared);
    if ('addresses' in command) Object.assign(site, command.addresses);
    if (command.kind === 'job') return { kind: 'finished', result: await this.#runJob(command, call) };
    if (command.kind === 'status') return this.#onStatusRequest(command.group);
    if (command.kind === 'guard') return this.#guard.arm(command.deadline);
    if (command.kind === 'ended') return this.#confirmExit();
    if (command.kind === 'release') return this.#release(command.mayUnfence, call);
    if ('master' in command) requireTrusted(command.master, site.server, this.#listed());
    if (rejoin.isDataUnavailable() && command.kind === 'follow') return rejoin.follow(command.master);
    // A server keeps running, and committing, after its files are deleted.
    if (contentOf(site) === 'nothing' && FENCES.has(command.kind)) return postmaster.kill();
    if (rejoin.isDataUnavailable() && ['fence', 'dismiss', 'resume'].includes(command.kind)) return undefined;
    if (rejoin.isDataUnavailable() || !isAdopted(site)) throw new Error("does not have the group's database");
    return this.#act(command, call);
  }

  async #act(command: AgentCommand, call: Call): Promise<AgentResponse | void> {
    const { site, postmaster, hbaFence, writes } = this.#context;
    switch (command.kind) {
      case 'fence':
        // Its sessions cannot exit, and a write to pg_hba.conf could block the agent itself.
        if (this.#disks.isPrimaryHung() && this.#group.policy?.isKillForbidden !== true) return writes.fenceByKilling();
        await writes.fence();
        // A slow fence may have succeeded after the monitor had escalated. Nobody else would end that suspension.
        postmaster.endSuspension();
        if (postmaster.running() === null) return this.#status('none');
        return void this.#watchdog.publishFlags().catch(() => undefined);
      case 'suspend':
        writes.interrupt();
        return postmaster.suspend();
      case 'wake':
        // A server is also woken without a lease, to finish its shutdown. The packet filter stops its TCP clients.
        return postmaster.running()?.status === 'stopping' ? postmaster.wakeToShutDown(true) : postmaster.wake();
      case 'demote-suspended':
        return writes.demoteSuspended(command.isBlocked);
      case 'kill':
        writes.interrupt();
        return postmaster.killPromptly();
      case 'dismiss':
        return writes.fencedMs() === null ? hbaFence.dismiss(() => 'true') : undefined;
      case 'unfence':
        if (command.isGuarded === true) this.#guard.requireLease();
        return this.#unfence(call, command.highestTimeline);
      case 'hold':
        return writes.hold(command.forMs, call.leftMs);
      case 'unlogged': {
        const names = await using(openLocal(site), (session) => unloggedTables(site, session));
        return { kind: 'tables', names: names.slice(0, 100) };
      }
      case 'resume':
        return writes.resume();
      case 'promote':
        return this.#change(() => promote(this.#context, call));
      case 'follow':
        return this.#change(() => follow(this.#context, command, call));
      default:
        return command.kind === 'copy' ? copy(this.#context, command.master, call) : undefined;
    }
  }

  #runJob(
    { job, highestTimeline }: Extract<AgentCommand, { kind: 'job' }>,
    { signal, send }: Call,
  ): Promise<JobResult> {
    if ('master' in job && job.master !== undefined)
      requireTrusted(job.master, this.#context.site.server, this.#listed());
    const onPercent = progressReporter((response) => send(response).catch(() => undefined));
    const known = { parameters: this.#parameters, listing: this.#listing, groupName: this.#groupName, highestTimeline };
    const run = () => runJob({ ...this.#context, ...known, signal, onPercent }, job);
    return job.kind === 'list' || job.kind === 'configuration' ? run() : this.#inJobOrder(run);
  }

  async #unfence({ leftMs }: Call, highestTimeline = 0): Promise<void> {
    await this.#context.writes.unfence(leftMs, highestTimeline);
    await this.#watchdog.publishFlags();
  }

  async #release(mayUnfence: boolean, { leftMs }: Call): Promise<void> {
    const { site, postmaster, rejoin } = this.#context;
    if (isAdopted(site) && rejoin.isDataUnavailable()) throw new Error('is being rewound or cloned');
    // The loops must go on until they have started it.
    await postmaster.awaitRestart(leftMs());
    const isUp = postmaster.running()?.status === 'ready' && !postmaster.isRestarting;
    if (isAdopted(site) && !isUp) throw new Error('is not running: start it');
    // A first clone would be adopted when it is complete.
    if (!isAdopted(site)) rejoin.close();
    this.#isReleased = true;
    while (this.#busyLoops > 0 || this.#watchdog.isPolling) {
      if (leftMs() <= 0) throw new Error('is busy');
      await pause(site.timers, 10);
    }
    await this.#change(async () => (isAdopted(site) ? release(this.#context, mayUnfence, leftMs) : undefined));
    await this.#leaderKey.untie();
  }

  #onStatusRequest(group: GroupNote | null): AgentStatus {
    this.#isReleased &&= group === null;
    this.#lastContactAtMs = this.#context.site.timers.nowMs();
    this.#reported = group ?? this.#reported;
    this.#group = trustedPart(this.#reported, this.#listed());
    void this.#detach();
    return this.#status('runs');
  }

  /** Repeated with each status request while the failover lasts. */
  async #detach(): Promise<void> {
    const { site, log, sessions, rejoin } = this.#context;
    if (this.#group.detachment === undefined || this.#isDetaching || rejoin.isDataUnavailable() || !isAdopted(site))
      return;
    this.#isDetaching = true;
    await this.#withLock(async () => {
      const { detachment } = this.#group;
      if (detachment === undefined || this.#watchdog.facts === null) return;
      const session = sessions.quick();
      await detach(this.#context, detachment.master);
      await this.#watchdog.publishDetached(session, detachment.epoch);
    }).catch((error: unknown) => log.warn({ reason: errorMessage(error) }, 'cannot detach the standby'));
    this.#isDetaching = false;
  }

  /** The children of a killed postmaster keep running, and can still commit. */
  async #confirmExit(): Promise<AgentStatus> {
    const { site, postmaster, rejoin } = this.#context;
    if (postmaster.isRestarting || rejoin.isDataUnavailable() || !isAdopted(site)) return this.#status('restarts');
    for (let waitedMs = 0; postmaster.running() !== null; waitedMs += 2) {
      if (waitedMs >= EXIT_MS) return this.#status('runs');
      await pause(site.timers, 2);
    }
    return this.#status((await postmaster.killOrphans()) ? 'none' : 'runs');
  }

  #status(process: AgentStatus['process']): AgentStatus {
    const unlisted = unlistedConcern(this.#reported, this.#context.site.server, this.#listed());
    const concerns = [
      ...this.#disks.concerns(),
      ...this.#reconciler.concerns(),
      ...this.#fitness.concerns(),
      ...(unlisted === null ? [] : [unlisted]),
      ...this.#parameters.concerns,
      ...this.#leaderKey.concerns(),
    ];
    const { site, postmaster } = this.#context;
    const hasStandbySignal = existsSync(standbySignal(site));
    const [isStopping, isSuspended] = [postmaster.running()?.status === 'stopping', postmaster.isSuspended()];
    const flags = {
      ...(isStopping && { isStopping }),
      ...(isSuspended && { isSuspended }),
      ...(hasStandbySignal && { hasStandbySignal }),
    };
    return { kind: 'status', process, ...flags, problem: this.#problem(), concerns };
  }

  #problem(): Problem | null {
    const { site, postmaster, rejoin } = this.#context;
    const notReady = (detail: string): Problem => ({ fault: 'not-ready', detail });
    const unconfirmed = this.#leaderKey.problem();
    if (unconfirmed !== null) return unconfirmed;
    if (overwriteOf(site) !== null)
      return notReady('ts restore --delta has its files. If that restore has ended, it is cloned within two minutes');
    if (rejoin.isDataUnavailable())
      return rejoin.failure === null ? null : notReady(`it cannot be cloned: ${rejoin.failure}`);
    if (!isAdopted(site)) return this.#reconciler.problem ?? notReady('its agent is inspecting it');
    if (this.#foreignMaster !== null && this.#foreignMaster === this.#group.master)
      return otherCluster(site, this.#foreignMaster);
    // A problem would keep a master from counting as down, so it is named only once it has been replaced.
    const stuck = (this.#group.master ?? site.server) === site.server ? null : this.#watchdog.stuckStop.problem();
    if (stuck !== null) return stuck;
    if (postmaster.failure !== null) return notReady(`it failed to start: ${postmaster.failure}`);
    return this.#watchdog.loginFailure === null
      ? this.#reconciler.problem
      : notReady(loginAdvice(site, this.#watchdog.loginFailure));
  }

  #change(work: () => Promise<void>): Promise<void> {
    this.#changes += 1;
    return this.#withLock(work).finally(() => void (this.#changes += 1));
  }

  #changer(): (work: () => Promise<void> | void) => Promise<void> {
    const changes = this.#changes;
    return (work) => this.#withLock(async () => (changes === this.#changes ? work() : undefined));
  }

  async #repeat(periodMs: number, work: () => Promise<void>): Promise<void> {
    const { site, log, postmaster, rejoin } = this.#context;
    let lastLogged = '';
    while (!this.#isClosed) {
      this.#busyLoops += 1;
      const reason = this.#isReleased ? '' : await work().then(() => '', errorMessage);
      this.#busyLoops -= 1;
      if (reason !== lastLogged && reason !== '')
        log.warn({ server: site.server, reason }, 'server maintenance failed');
      lastLogged = reason;
      if (rejoin.isDataUnavailable()) this.#foreignMaster = null;
      await pause(site.timers, FAST_INTERVAL_MS);
      const isEager = !this.#isReleased && (postmaster.isStarting || this.#reconciler.problem === PREPARING);
      if (!isEager) await pause(site.timers, periodMs - FAST_INTERVAL_MS);
    }
  }
}
