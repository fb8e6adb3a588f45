/** As in Redis: a master accepts writes only if `minReplicas` replicas have responded within `withinMs`. */
export interface ReplicaRule {
  readonly least: number;
  readonly withinMs: number;
}

export function isMet({ least, withinMs }: ReplicaRule, heardAtMs: Iterable<number>, now: number): boolean {
  let healthy = 0;
  for (const atMs of heardAtMs) if (now - atMs <= withinMs) healthy += 1;
  return healthy >= least;
}
