// Reads a value of `synchronous_standby_names`.

export interface SyncNames {
  /** How many standbys a commit waits for; 0 for an empty value. */
  readonly count: number;
  /** Without their quotes. `*` matches every standby. */
  readonly names: readonly string[];
}

/** The value must be one that PostgreSQL has accepted. */
export function parseSyncNames(value: string): SyncNames {
  const [, count, list = value] = /^\s*(?:any|first)?\s*(\d+)\s*\((.*)\)\s*$/is.exec(value) ?? [];
  const names = [...list.matchAll(/"((?:[^"]|"")*)"|[^\s,]+/g)].map(
    ([bare, quoted]) => quoted?.replaceAll('""', '"') ?? bare,
  );
  return { count: names.length === 0 ? 0 : Number(count ?? 1), names };
}

/** Whether a standby's name is one that Quorate assigns: its address and port. */
export function isMemberName(name: string): boolean {
  return /.:\d+$/.test(name);
}
