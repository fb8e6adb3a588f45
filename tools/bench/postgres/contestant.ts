import { PGBOUNCER, POOLED, startPgbouncer } from '../../../test/kit/lab/postgres/pgbouncer.js';
import {
  openPostgresLab,
  tsOn,
  type Files,
  type PostgresLabOptions,
} from '../../../test/kit/lab/postgres/postgres-lab.js';
import type { Writers } from '../../../test/kit/lab/postgres/writers.js';
import type { Network } from '../../../test/kit/lab/hosts/network.js';
import type { Address } from '../../../src/platform/endpoint/host-port.js';

/** Three servers under some supervisor. All are well, and the first one is the master. */
export interface Cluster {
  readonly hosts: readonly [Files, ...Files[]];
  readonly network: Network;
  readonly writers: Writers;
  /** The pooler that clients use; null if they find the master by themselves. */
  readonly pooler: Address | null;
  /** The processes of the supervisor on the first host, by name. */
  readonly pids: Readonly<Record<string, number>>;
  /** Gives the role of the master to another server. */
  move(): Promise<unknown>;
  /** How many of the lost rows it has kept, once all is well again; null if it keeps none. */
  countKept(): Promise<number | null>;
  close(): void;
}

/** A supervisor with its settings. */
export interface Contestant {
  readonly name: string;
  readonly hasPooler: boolean;
  /** `isStock`: with the default times, where the supervisor has others for the faults. */
  open(given: { readonly isPooled: boolean; readonly isStock: boolean }): Promise<Cluster>;
}

/** `down_after` is 1 s, and the default at rest. */
export function quorate(name: string, postgres: PostgresLabOptions['postgres']): Contestant {
  const open: Contestant['open'] = async ({ isPooled, isStock }) => {
    const group = isStock ? { down_after: '5s' } : {};
    const lab = await openPostgresLab(
      isPooled ? { ...POOLED, postgres: { ...POOLED.postgres, ...postgres } } : { group, postgres: { ...postgres } },
    );
    const master = await lab.settle();
    if (isPooled) await startPgbouncer(lab);
    return {
      hosts: [master, ...lab.others(master)],
      network: lab.network,
      writers: lab.writers,
      pooler: isPooled ? PGBOUNCER : null,
      pids: { monitor: master.monitor.pid(), agent: master.agent.pid() },
      move: () => tsOn(master, 'switchover'),
      countKept: async () => {
        await lab.repair();
        return (await lab.report()).lostAndFound;
      },
      close: lab.close,
    };
  };
  return { name, hasPooler: true, open };
}
