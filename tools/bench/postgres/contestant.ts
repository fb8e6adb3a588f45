// What the PostgreSQL benchmark needs from a supervisor, and the implementation for Quorate.

import { PGBOUNCER, POOLED, startPgbouncer } from '../../../test/kit/lab/postgres/pgbouncer.js';
import { tsOn } from '../../../test/kit/lab/hosts/ts-command.js';
import { openPostgresLab, type Files, type PostgresLabOptions } from '../../../test/kit/lab/postgres/postgres-lab.js';
import type { Writers } from '../../../test/kit/lab/postgres/writers.js';
import { SHORT_TIMES } from '../../../test/kit/lab/hosts/monitor-program.js';
import type { Network } from '../../../test/kit/lab/hosts/network.js';
import type { Address } from '../../../src/platform/endpoint/host-port.js';

/** Three healthy servers, of which the first is the master. */
export interface Cluster {
  readonly hosts: readonly [Files, ...Files[]];
  readonly network: Network;
  readonly writers: Writers;
  /** Null if clients connect to the servers directly. */
  readonly pooler: Address | null;
  /** The supervisor's processes on the first host, by name. */
  readonly pids: Readonly<Record<string, number>>;
  switchover(): Promise<unknown>;
  /** Waits for recovery, then counts the lost rows that the supervisor saved; null if it never saves any. */
  countSaved(): Promise<number | null>;
  close(): void;
}

export interface Contestant {
  readonly name: string;
  readonly hasPooler: boolean;
  /** `isStock` selects the default timeouts, where the fault scenarios use shorter ones. */
  open(given: { readonly isPooled: boolean; readonly isStock: boolean }): Promise<Cluster>;
}

/** `down_after` is 1 s, except in the idle scenario. */
export function quorate(name: string, postgres: PostgresLabOptions['postgres']): Contestant {
  const open: Contestant['open'] = async ({ isPooled, isStock }) => {
    const base = isPooled ? POOLED : {};
    const group = { ...base.group, ...(isStock ? {} : SHORT_TIMES) };
    const lab = await openPostgresLab({ group, postgres: { ...base.postgres, ...postgres } });
    const master = await lab.settle();
    if (isPooled) await startPgbouncer(lab);
    return {
      hosts: [master, ...lab.others(master)],
      network: lab.network,
      writers: lab.writers,
      pooler: isPooled ? PGBOUNCER : null,
      pids: { monitor: master.monitor.pid(), agent: master.agent.pid() },
      switchover: () => tsOn(master, 'switchover'),
      countSaved: async () => {
        await lab.repair();
        return (await lab.report()).lostAndFound;
      },
      close: lab.close,
    };
  };
  return { name, hasPooler: true, open };
}
