// The operations as clients see them: judges and stores a request, describes the records, and cancels.

import { isDeepStrictEqual } from 'node:util';
import { hostOf } from '../../../sentinel/index.js';
import type { Consent } from '../../api/consent.js';
import {
  hasEnded,
  operationText,
  type CommandReport,
  type OperationDocument,
  type OperationRequest,
  type OperationsDocument,
  type SubmissionDocument,
} from '../../api/operation.js';
import type { OperationControl } from '../../api/supervisor.js';
import { AppError } from '../../platform/errors.js';
import type { Cancel } from '../../platform/timers.js';
import { isoTime } from '../../platform/values/times.js';
import { errorWithGroup, groupToName, withGroup } from '../../texts/advice.js';
import { requireConsent } from '../cluster/consequences.js';
import { UNCHANGED, type Plan } from './kinds/kind.js';
import { KINDS } from './kinds/index.js';
import { Ledger, type LedgerOptions } from './ledger.js';
import { abandoned, advanced, commandOf, errorOf, failed, holderAmong, lossKey, stopped, workOf } from './record.js';
import type { OperationRecord, Situation } from './record.js';
import { ABSENT_CLIENT, absenceText, Runner, type RunnerOptions } from './runner.js';

export interface OperationsOptions extends Omit<LedgerOptions, 'votersOf'>, Omit<RunnerOptions, 'ledger'> {
  /** Rejects with AppError E_NO_QUORUM or E_NOT_MEMBER unless the cluster can store anything. */
  readonly requireQuorum: () => Promise<void>;
  /** The groups whose state records a restore. */
  readonly restoring: () => readonly string[];
}

const DEFAULT_TIMEOUT_SECONDS = 600;
const SWEEP_MS = 5000;

export class Operations implements OperationControl {
  readonly #options: OperationsOptions;
  readonly #ledger: Ledger;
  readonly #runner: Runner;
  #cancelSweep: Cancel = () => undefined;

  constructor(options: OperationsOptions) {
    this.#options = options;
    const votersOf = (group: string) =>
      options.services.supervisor.snapshot(group)?.monitors.map(({ monitor }) => monitor);
    this.#ledger = new Ledger({ ...options, votersOf });
    this.#runner = new Runner({ ...options, ledger: this.#ledger });
  }

  start(): void {
    this.#runner.start();
    this.#planSweep([]);
  }

  /** Call when the cluster's register has changed. */
  wake(): void {
    this.#runner.wake();
  }

  close(): void {
    this.#cancelSweep();
    this.#runner.close();
  }

  list(): OperationsDocument {
    const operations = this.#ledger.records().map((record) => this.#describe(record));
    return { monitor: this.#options.self, has_quorum: this.#ledger.hasQuorum(), operations };
  }

  pending(): readonly OperationDocument[] {
    return this.#ledger.records().flatMap((record) => (hasEnded(record) ? [] : this.#describe(record)));
  }

  find(id: number): OperationDocument {
    const { self, cluster } = this.#options;
    if (!cluster.hosts().includes(self))
      throw new AppError('E_NOT_MEMBER', `${hostOf(self)} is not a host of the cluster`);
    return this.#describe(this.#recordOf(id));
  }

  async submit(request: OperationRequest, by: string, consent: Consent): Promise<SubmissionDocument> {
    const { services, requireQuorum } = this.#options;
    const kind = KINDS.get(request.kind);
    if (kind === undefined) throw new AppError('E_USAGE', `there is no operation ${request.kind}`);
    if (kind.role === 'admin') consent.requireAdmin?.();
    const [foreign] = Object.keys(request).filter((key) => !['kind', 'timeout', ...kind.fields].includes(key));
    if (foreign !== undefined) throw new AppError('E_USAGE', `"${foreign}" does not apply to ${request.kind}`);
    await requireQuorum();
    if (request.at === undefined) requireFree(this.#ledger.records(), this.#ledger.situation());
    const submitted = { ...request, by, isDryRun: consent.isDryRun, earlier: this.#ledger.records() };
    const plan = await kind.plan(submitted, services).catch((error: unknown) => {
      throw errorWithGroup(error, this.#nameOf(request.group ?? null));
    });
    if (typeof plan === 'string') return { plan: [plan], warnings: [], groups: [], operation: null };
    const { lines, risks = [], losses = [], group, groups = group === undefined ? [] : [group] } = plan;
    const warnings = requireConsent({ risks, losses }, consent, lines);
    const confirmed = (consent.confirmation === true && isAdmin(consent)) || losses.map(lossKey);
    const record = consent.isDryRun ? null : await this.#insert(request, { owner: by, confirmed }, plan);
    return { plan: lines, warnings, groups, operation: record && this.#describe(record) };
  }

  async cancel(id: number, by: string, { isForced, isDryRun, requireAdmin }: Consent): Promise<OperationDocument> {
    await this.#options.requireQuorum();
    if (KINDS.get(this.#recordOf(id).kind)?.role === 'admin') requireAdmin?.();
    const change = (situation: Situation): OperationRecord | null => {
      const record = this.#recordOf(id);
      if (hasEnded(record)) return null;
      const next = { ...record, error: record.error ?? errorOf(new AppError('E_CANCELLED', `cancelled by ${by}`)) };
      if (record.state === 'scheduled') return { ...abandoned(next, situation), remains: UNCHANGED };
      if (isForced) return abandoned(next, situation);
      const isIdle = isDryRun || commandOf(record, situation) !== undefined;
      if (record.state === 'running' && isIdle) return stopped(next, situation);
      // The coordinator stops the operation, so that the undo does not overlap with the step.
      return record.error === null ? next : null;
    };
    const record = isDryRun ? change(this.#ledger.situation()) : await this.#ledger.store(change);
    return this.#describe(record ?? this.#recordOf(id));
  }

  async continue(id: number, { step, client, is_running, problem }: CommandReport): Promise<OperationDocument> {
    await this.#options.requireQuorum();
    const record = await this.#ledger.store((situation) => {
      const latest = this.#recordOf(id);
      if (latest.state !== 'running') return null;
      if (latest.step < step - 1) throw new AppError('E_BUSY', `step ${step} is not due`);
      if ((latest.client ?? client) !== client && !this.#runner.isClientAbsent(latest)) throw lockedBy(latest);
      if (latest.step > step - 1) return null;
      if (commandOf(latest, situation) === undefined)
        throw new AppError('E_USAGE', `step ${step} does not wait for a command`);
      const next = { ...latest, client, claims: latest.claims + 1 };
      if (is_running === true) return next;
      return problem === undefined
        ? advanced(next, step, situation)
        : failed(next, new AppError('E_UNSAFE', problem), situation);
    });
    return this.#describe(record ?? this.#recordOf(id));
  }

  async #insert(
    request: Pick<OperationRequest, 'at' | 'timeout'> & { kind: string },
    { owner, confirmed }: Pick<OperationRecord, 'owner' | 'confirmed'>,
    plan: Plan<object>,
  ) {
    const { self, cluster, nowUnixMs, log } = this.#options;
    const { kind, at = null, timeout = DEFAULT_TIMEOUT_SECONDS } = request;
    const identity = { kind, title: plan.title, owner, submittedUnixMs: nowUnixMs() };
    // A write whose outcome was unknown may have been completed by another leader.
    const findOwn = () => this.#ledger.records().find((each) => isDeepStrictEqual(each, { ...each, ...identity }));
    const stored = await this.#ledger.store((situation) => {
      if (findOwn() !== undefined) return null;
      if (at === null) requireFree(this.#ledger.records(), situation);
      const record: OperationRecord = {
        ...identity,
        id: (this.#ledger.records().at(-1)?.id ?? 0) + 1,
        epoch: cluster.epoch(),
        group: plan.group ?? null,
        args: { ...plan.args },
        confirmed,
        timeoutMs: 1000 * timeout,
        scheduledUnixMs: at,
        endedUnixMs: null,
        state: 'scheduled',
        step: 0,
        steps: KINDS.get(kind)?.steps(plan.args).length ?? 0,
        coordinator: self,
        claims: 0,
        log: [],
        error: null,
        remains: null,
      };
      return at === null ? advanced(record, 0, situation) : record;
    });
    const record = stored ?? findOwn() ?? null;
    log.info({ operation: record?.id, title: plan.title, owner }, 'operation submitted');
    return record;
  }

  /**
   * Ends a restore that has no operation, as after a forced cancellation or a reset of the cluster. It would otherwise
   * stop writes for ever. `before`: the groups that had one at the previous sweep.
   */
  #planSweep(before: readonly string[]): void {
    const { services, restoring } = this.#options;
    this.#cancelSweep = services.timers.after(SWEEP_MS, () => {
      const isIdle =
        restoring().length > 0 && holderAmong(this.#ledger.records(), this.#ledger.situation()) === undefined;
      const orphans = isIdle && this.#ledger.hasQuorum() ? restoring() : [];
      const group = orphans.find((name) => before.includes(name) && services.supervisor.snapshot(name)?.hasQuorum);
      if (group !== undefined) {
        const plan = { title: `end the abandoned restore of ${group}`, group, args: { group }, lines: [] };
        // The next sweep tries again.
        this.#insert({ kind: 'end-restore' }, { owner: 'quorated', confirmed: [] }, plan).catch(() => undefined);
      }
      this.#planSweep(orphans);
    });
  }

  #recordOf(id: number): OperationRecord {
    const record = this.#ledger.find(id);
    if (record !== undefined) return record;
    throw new AppError('E_USAGE', `there is no operation ${id}`, { hint: 'See ts operation list.' });
  }

  /** The group that the commands in a text must name, if any. */
  #nameOf(group: string | null): string | null {
    return group && groupToName(group, this.#options.services.supervisor.groupNames());
  }

  #describe(record: OperationRecord): OperationDocument {
    const { id, kind, title, group, owner, state, step, steps, coordinator, error, remains } = record;
    const isActive = state === 'running' || state === 'undoing';
    const situation = isActive ? this.#ledger.situation() : null;
    const progress = isActive ? this.#runner.progressOf(record) : undefined;
    const command = commandOf(record, this.#ledger) ?? null;
    const isUnattended = command === null && situation?.usable.includes(coordinator) === false;
    const absence = isUnattended ? absenceText(record) : this.#runner.isClientAbsent(record) ? ABSENT_CLIENT : null;
    const obstacle = isActive && !this.#ledger.hasQuorum() ? 'a majority of the hosts is unreachable' : absence;
    const scoped = (text: string) => withGroup(text, this.#nameOf(group));
    return {
      id,
      kind,
      title,
      group,
      owner,
      state,
      step: step + 1,
      steps,
      activity: (situation && workOf(record, situation)?.title) ?? null,
      percent: progress?.percent ?? null,
      waiting_for: obstacle ?? progress?.waitingFor ?? null,
      coordinator: hostOf(coordinator),
      command,
      submitted_at: isoTime(record.submittedUnixMs),
      scheduled_at: record.scheduledUnixMs === null ? null : isoTime(record.scheduledUnixMs),
      ended_at: record.endedUnixMs === null ? null : isoTime(record.endedUnixMs),
      log: (progress ?? record).log.map((line) => ({ ...line, text: scoped(line.text) })),
      error: error && { ...error, message: scoped(error.message), hint: scoped(error.hint) },
      remains: remains && scoped(remains),
    };
  }
}

function isAdmin({ requireAdmin }: Consent): boolean {
  try {
    requireAdmin?.();
    return true;
  } catch {
    return false;
  }
}

function requireFree(records: readonly OperationRecord[], situation: Situation): void {
  const holder = holderAmong(records, situation);
  if (holder !== undefined) throw lockedBy(holder);
}

function lockedBy(holder: OperationRecord): AppError {
  return new AppError('E_LOCKED', `${operationText(holder)} is in progress`, {
    hint: `${UNCHANGED} To follow it: ts operation show ${holder.id} --follow\nTo stop it: ts operation cancel ${holder.id}`,
  });
}
