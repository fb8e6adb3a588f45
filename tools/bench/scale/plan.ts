// What one run of the scale benchmark does, and the layout of its cluster.

export const SCENARIOS = ['idle', 'busy', 'restart', 'kill', 'cut'] as const;
export type Scenario = (typeof SCENARIOS)[number];

export const MONITORS = ['quorate', 'sentinel'] as const;

/** One cluster, from its start to its end. */
export interface RunPlan {
  readonly monitor: (typeof MONITORS)[number];
  readonly groups: number;
  readonly hasStandIns: boolean;
  /** In this order. Only the last may end the masters. */
  readonly scenarios: readonly Scenario[];
  /** The length of `idle` and of `busy`. */
  readonly spanMs: number;
  /** How many busy loops compete for the processors in `busy`. */
  readonly loops: number;
  /** The limit for the start, and for a recovery. */
  readonly timeoutMs: number;
  readonly downAfterMs: number;
  /** Where the logs and the CPU profiles go, if they are wanted. */
  readonly keepDir: string | null;
  readonly isProfiled: boolean;
}

/** Each has a monitor, and one server of every group. All masters begin on the first. */
export const HOSTS = [1, 2, 3] as const;
export const FIRST_HOST = 1;

/** With more groups, stand-ins deliver published messages in batches, or Sentinel's would fill a small machine. */
export const MAX_PROMPT_GROUPS = 300;

export const FIRST_PORT = 10_000;

/** Groups are numbered from 0. */
export function groupsOf({ groups }: RunPlan): readonly number[] {
  return Array.from({ length: groups }, (_, group) => group);
}

export function nameOf(group: number): string {
  return `g${group}`;
}

export function portOf(group: number): number {
  return FIRST_PORT + group;
}

export function addressOf(host: number): string {
  return `10.77.0.${host}`;
}
