// Reads a value of `synchronous_standby_names`.

export interface SyncNames {
  /** How many standbys a commit waits for; 0 for an empty value. */
  readonly needed: number;
  /** Without their quotes. PostgreSQL ignores their case, and `*` matches every standby. */
  readonly names: readonly string[];
}

/** The value must be one that PostgreSQL has accepted. */
export function parseSyncNames(value: string): SyncNames {
  const [, count, list = value] = /^\s*(?:any|first)?\s*(\d+)\s*\((.*)\)\s*$/is.exec(value) ?? [];
  const names = [...list.matchAll(/"((?:[^"]|"")*)"|[^\s,]+/g)].map(
    ([bare, quoted]) => quoted?.replaceAll('""', '"') ?? bare,
  );
  return { needed: names.length === 0 ? 0 : Number(count ?? 1), names };
}

/** Whether a standby's name is one that Quorate assigns: its address and port. */
export function isMemberName(name: string): boolean {
  return /.:\d+$/.test(name);
}

/** Whether the value has the form that the agent writes, rather than being the operator's. */
export function isManagedSyncNames(names: string): boolean {
  return /^ANY \d+ \(".+:\d+"\)$/.test(names);
}

/** Advice for a list of the operator's that no standby can satisfy. */
export function syncNamesAdvice(value: string): string {
  return `Quorate names each standby by its address and port. To let it maintain the list, run: ts config set postgres.acknowledgements ${parseSyncNames(value).needed}`;
}
