// Implements `auto_restart`: runs the operator's command when this host's member of a watched group stays stuck, or
// after a long outage of a group that it needs.

import { majorityOf, type GroupSnapshot, type ServerId, type ServerSnapshot } from '../../../sentinel/index.js';
import { groupStatus, isDrained, isServing } from '../../api/group-status.js';
import { localServers } from '../../api/host.js';
import type { AutoRestartSettings } from '../../config/file/schema.js';
import type { RunCommand } from '../../platform/processes/run-command.js';
import type { Cancel, Timers } from '../../platform/timers.js';
import { durationText } from '../../platform/values/measure-text.js';

export interface AutoRestartOptions {
  readonly settings: AutoRestartSettings;
  readonly snapshot: () => GroupSnapshot;
  /** Undefined if that group does not run on this host. */
  readonly snapshotOf: (group: string) => GroupSnapshot | undefined;
  /** The engine's verdict on a server that responds. */
  readonly isStuck: (server: ServerId) => boolean;
  readonly run: RunCommand;
  readonly report: (server: ServerId, text: string) => void;
  readonly timers: Timers;
}

const CHECK_MS = 1000;
const MAX_BACKOFF_FACTOR = 64;
/** Each server waits this fraction of `after` longer than the one before it, so that they restart in turn. */
const STAGGER = 0.1;

export class AutoRestart {
  readonly #options: AutoRestartOptions;
  /** When each condition that holds now began. */
  readonly #sinceMs = new Map<'stuck' | 'healthy' | 'outage' | 'recovered', number>();
  #backoffFactor = 1;
  /** The needed group has had a long outage, and the command has not succeeded since. */
  #hasOutlastedOutage = false;
  #cancel: Cancel | null = null;

  constructor(options: AutoRestartOptions) {
    this.#options = options;
    this.#schedule();
  }

  /** A command that is running is not interrupted. */
  close(): void {
    this.#cancel?.();
    this.#cancel = null;
  }

  #schedule(): void {
    this.#cancel = this.#options.timers.after(CHECK_MS, () => {
      const due = this.#due();
      if (due === null) this.#schedule();
      else void this.#restart(due.server, due.reason);
    });
  }

  #due(): { readonly server: ServerId; readonly reason: string } | null {
    const { settings, snapshotOf, isStuck } = this.#options;
    const snapshot = this.#options.snapshot();
    const [local] = localServers(snapshot);
    if (local === undefined) return null;
    const { server } = local;
    const needed = settings.needs === undefined ? undefined : snapshotOf(settings.needs);
    if (this.#lastedMs('outage', needed !== undefined && isOut(needed)) >= settings.after)
      this.#hasOutlastedOutage = true;
    if (this.#lastedMs('healthy', isServing(local) && !this.#hasOutlastedOutage) >= settings.after)
      this.#backoffFactor = 1;
    const mayRestart = isInService(snapshot) && (needed === undefined || isUsable(needed));
    const turnMs = STAGGER * settings.after * (snapshot.servers.indexOf(local) + 1);
    const waitMs = settings.after * this.#backoffFactor;
    if (this.#lastedMs('stuck', mayRestart && (hasFailed(snapshot, local) || isStuck(server))) >= waitMs + turnMs)
      return { server, reason: `it was stuck for more than ${durationText(waitMs)}` };
    if (this.#lastedMs('recovered', mayRestart && this.#hasOutlastedOutage) >= waitMs - settings.after + turnMs)
      return { server, reason: `${settings.needs} was down for more than ${durationText(settings.after)}` };
    return null;
  }

  async #restart(server: ServerId, reason: string): Promise<void> {
    const { settings, run, report } = this.#options;
    const problem = await run(settings.command, settings.timeout);
    if (this.#cancel === null) return;
    this.#sinceMs.clear();
    this.#backoffFactor = Math.min(MAX_BACKOFF_FACTOR, 2 * this.#backoffFactor);
    if (problem === null) this.#hasOutlastedOutage = false;
    const failure = `the restart of ${server} failed (${problem}); ${reason}`;
    report(server, problem === null ? `${server} was restarted, because ${reason}` : failure);
    this.#schedule();
  }

  /** For how long the condition has held; 0 if it does not. */
  #lastedMs(condition: 'stuck' | 'healthy' | 'outage' | 'recovered', holds: boolean): number {
    const nowMs = this.#options.timers.nowMs();
    if (!holds) this.#sinceMs.delete(condition);
    else if (!this.#sinceMs.has(condition)) this.#sinceMs.set(condition, nowMs);
    return nowMs - (this.#sinceMs.get(condition) ?? nowMs);
  }
}

/** No restart repairs a partition, and a drained host belongs to its operator. */
function isInService(snapshot: GroupSnapshot): boolean {
  const { monitors, self } = snapshot;
  return !isDrained(snapshot, self) && monitors.filter(({ isLive }) => isLive).length >= majorityOf(monitors.length);
}

/** Excludes what a restart cannot repair, such as a wrong password, a firewall or the loss of the other members. */
function hasFailed(snapshot: GroupSnapshot, { status, isSdown }: ServerSnapshot): boolean {
  if (status.kind === 'down') return isSdown && status.evidence !== 'loading';
  return (
    status.kind === 'faulty' && (status.fault === 'unhealthy' || (status.fault === 'paused' && isUsable(snapshot)))
  );
}

function isUsable(snapshot: GroupSnapshot): boolean {
  return ['ok', 'degraded'].includes(groupStatus(snapshot));
}

/** A group that only rejects the monitor, or only blocks writes, has not disconnected its clients. */
function isOut(snapshot: GroupSnapshot): boolean {
  const isGone = ({ status }: ServerSnapshot): boolean =>
    status.kind === 'down' ||
    (status.kind === 'faulty' && ['paused', 'maintenance', 'unhealthy'].includes(status.fault));
  return !isUsable(snapshot) && snapshot.servers.some(isGone);
}
