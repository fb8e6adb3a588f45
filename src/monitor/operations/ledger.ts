// The operations as this monitor knows them from the cluster's register, and their compare-and-set.

import type { MonitorId } from '../../../sentinel/index.js';
import type { Cluster } from '../cluster/cluster.js';
import type { Step, Work } from './kinds/kind.js';
import { KINDS } from './kinds/index.js';
import { decodeRecords, encodeRecords, inEpoch, type OperationRecord, type Situation } from './record.js';

export interface LedgerOptions {
  readonly self: MonitorId;
  readonly cluster: Pick<Cluster, 'operations' | 'storeOperations' | 'snapshot' | 'hosts' | 'revision' | 'epoch'>;
  /** Undefined if this monitor does not run the group. */
  readonly votersOf: (group: string) => readonly MonitorId[] | undefined;
  readonly nowUnixMs: () => number;
}

export class Ledger {
  readonly #options: LedgerOptions;
  readonly #steps = new WeakMap<object, readonly Step<object>[]>();
  #decoded = { text: '', epoch: 0, records: [] as readonly OperationRecord[] };

  constructor(options: LedgerOptions) {
    this.#options = options;
  }

  /** Oldest first. */
  records(): readonly OperationRecord[] {
    const [text, epoch] = [this.#options.cluster.operations(), this.#options.cluster.epoch()];
    if (text !== this.#decoded.text || epoch !== this.#decoded.epoch)
      this.#decoded = { text, epoch, records: decodeRecords(text).map((record) => inEpoch(record, epoch)) };
    return this.#decoded.records;
  }

  find(id: number): OperationRecord | undefined {
    return this.records().find((record) => record.id === id);
  }

  hasQuorum(): boolean {
    const { cluster, self } = this.#options;
    return cluster.hosts().includes(self) && cluster.snapshot().hasQuorum;
  }

  /** According to the cluster configuration, which this monitor may not have applied yet. */
  hasGroup(name: string | null): boolean {
    return this.#options.cluster.revision().document.groups.some((group) => group.name === name);
  }

  situation(): Situation {
    const { self, cluster, nowUnixMs } = this.#options;
    const usable = cluster
      .snapshot()
      .monitors.flatMap((each) => (each.isLive && each.muted === null ? each.monitor : []));
    return {
      self,
      usable: usable.toSorted(),
      nowUnixMs: nowUnixMs(),
      ableTo: (work) => this.#ableTo(work),
      stepsOf: (record) => this.stepsOf(record),
    };
  }

  #ableTo(work: Work<object> | undefined): readonly MonitorId[] {
    const [all, wanted] = [this.#options.cluster.hosts(), work?.hosts];
    const able = wanted !== undefined && 'votersOf' in wanted ? this.#votersOf(wanted.votersOf) : wanted;
    return able?.filter((host) => all.includes(host)) ?? all;
  }

  /** A monitor that does not run an existing group leaves the work to the others. */
  #votersOf(group: string): readonly MonitorId[] | undefined {
    const { self, cluster, votersOf } = this.#options;
    const others = cluster.hosts().filter((host) => host !== self);
    return votersOf(group) ?? (others.length > 0 && this.hasGroup(group) ? others : undefined);
  }

  /** Empty if this version does not know the kind, or cannot read its arguments. */
  stepsOf({ kind: name, args }: OperationRecord): readonly Step<object>[] {
    const known = this.#steps.get(args);
    if (known !== undefined) return known;
    const kind = KINDS.get(name);
    const { data } = kind?.args.safeParse(args) ?? {};
    const steps = kind === undefined || data === undefined ? [] : kind.steps(data);
    this.#steps.set(args, steps);
    return steps;
  }

  /**
   * Stores the record that `change` returns, in place of the one with its ID. `change` is called again whenever another
   * write comes first, and gives up by returning null or by throwing.
   * @returns the stored record, or null
   * @throws AppError E_TIMEOUT if the outcome is unknown, or another code if nothing was stored
   */
  async store(change: (situation: Situation) => OperationRecord | null): Promise<OperationRecord | null> {
    let stored: OperationRecord | null = null;
    await this.#options.cluster.storeOperations(() => {
      const record = (stored = change(this.situation()));
      if (record === null) return null;
      return encodeRecords(
        [...this.records().filter(({ id }) => id !== record.id), record].toSorted((a, b) => a.id - b.id),
      );
    });
    return stored;
  }
}
