// Keeps two machines from acting under one host name. A promise is made to a name, and a new machine can take over a
// name while the old one is merely cut off; both would then hold the lease (ADR 0081).

import * as z from 'zod/mini';
import type { MonitorId } from '../../../sentinel/index.js';
import { isHostName, splitAddress } from '../../platform/endpoint/host-port.js';
import type { FileSystem } from '../../platform/files/file-system.js';
import { JsonFile } from '../../platform/files/json-file.js';
import type { Log } from '../../platform/log.js';
import type { Timers } from '../../platform/timers.js';
import type { Identity } from './handshake/greeting.js';

export interface MachinesOptions {
  readonly file: string;
  readonly fs: FileSystem;
  /** The longest lease that this monitor may have promised. */
  readonly leaseMs: () => number;
  readonly timers: Timers;
  readonly log: Pick<Log, 'warn'>;
}

/** A monitor's process, and the IP address from which it connects. */
export interface Machine extends Pick<Identity, 'monitor' | 'runId' | 'instance'> {
  readonly address: string;
}

const MAX_REPLACED = 16;
/** Covers the drift of both clocks. */
const LEASE_FACTOR = 1.2;

const knownSchema = z.object({ runId: z.string(), replaced: z.array(z.string()) });
const fileSchema = z.record(z.string(), knownSchema);

/** A peer that is known by its IP address is not tracked: two machines cannot both have that. */
export class Machines {
  readonly #options: MachinesOptions;
  readonly #file: JsonFile<z.output<typeof fileSchema>>;
  /** The latest machine of each peer, and the run IDs of those that it has replaced. */
  readonly #known: Map<string, z.output<typeof knownSchema>>;
  /** The latest link of each peer. After a restart the core makes no promise until the earlier ones have expired. */
  readonly #links = new Map<
    MonitorId,
    Pick<Machine, 'instance' | 'address'> & { lostAtMs: number; hasExited: boolean }
  >();

  constructor(options: MachinesOptions) {
    this.#options = options;
    const onError = (err: unknown) =>
      options.log.warn({ file: options.file, err }, 'cannot save the identities of the peers');
    this.#file = new JsonFile({ ...options, schema: fileSchema, onError });
    this.#known = new Map(Object.entries(this.#file.read() ?? {}));
  }

  /** `replaced-there` is final, unless that machine starts again with an empty state. `name-in-use` passes. */
  refusalOf({ monitor, runId, instance, address }: Machine): 'replaced-there' | 'name-in-use' | null {
    const [known, link] = [this.#known.get(monitor), this.#links.get(monitor)];
    if (known?.replaced.includes(runId) === true) return 'replaced-there';
    if (known === undefined || link === undefined || link.instance === instance) return null;
    // The same state from elsewhere may be a copy, unless the previous process is known to have ended.
    if (known.runId === runId && (link.hasExited || link.address === address)) return null;
    const { leaseMs, timers } = this.#options;
    return timers.nowMs() < link.lostAtMs + LEASE_FACTOR * leaseMs() ? 'name-in-use' : null;
  }

  /** The run ID is part of the state. The address would not tell two machines apart behind one NAT gateway. */
  noteLinked({ monitor, runId, instance, address }: Machine): void {
    if (!isHostName(splitAddress(monitor).host)) return;
    this.#links.set(monitor, { instance, address, lostAtMs: Number.POSITIVE_INFINITY, hasExited: false });
    const known = this.#known.get(monitor);
    if (known?.runId === runId) return this.#file.retry();
    const replaced = known === undefined ? [] : [...known.replaced, known.runId].slice(-MAX_REPLACED);
    this.#known.set(monitor, { runId, replaced });
    this.#file.save(Object.fromEntries(this.#known));
  }

  /** The address at the other end of the peer's latest link. */
  addressOf(monitor: MonitorId): string | null {
    return this.#links.get(monitor)?.address ?? null;
  }

  /** `hasExited`: the peer closed the connection, as it does when its process ends. */
  noteLost(monitor: MonitorId, hasExited: boolean): void {
    const link = this.#links.get(monitor);
    if (link !== undefined) Object.assign(link, { lostAtMs: this.#options.timers.nowMs(), hasExited });
  }

  close(): Promise<void> {
    return this.#file.close();
  }
}
