// The last transaction of a stopped node, as `bin/quorate-galera-position` has recorded it. The monitor itself may not
// read the data directory.

import { readFile, stat } from 'node:fs/promises';
import * as z from 'zod/mini';
import { errorCode } from '../../platform/errors.js';

/** Also validates what other monitors send. */
export const positionSchema = z.union([
  z.object({
    /** Identifies the cluster's history. Sequence numbers are comparable only within one. */
    uuid: z.string().check(z.regex(/^(?![0-]+$)[\da-f-]{36}$/)),
    seqno: z.int().check(z.minimum(0)),
    /** `safe_to_bootstrap`: the node was the only member of its last primary component. */
    wasLast: z.boolean(),
  }),
  z.enum(['unrecorded', 'invalid']),
]);

export type Position = z.output<typeof positionSchema>;

/** Never rejects. */
export async function readPosition(file: string): Promise<Position> {
  try {
    const { mtimeMs } = await stat(file);
    const [, uuid, seqno, flag, source] = /^(\S*):(\S+) (\d?) (.+)\n$/.exec(await readFile(file, 'utf8')) ?? [];
    const { data: position } = positionSchema.safeParse({ uuid, seqno: Number(seqno), wasLast: flag === '1' });
    if (position === undefined || source === undefined) return 'invalid';
    return (await hasChangedSince(source, mtimeMs)) ? 'unrecorded' : position;
  } catch {
    return 'unrecorded';
  }
}

/** Detects a node that was restored, wiped or run outside its unit, if the data directory can be searched. */
function hasChangedSince(file: string, unixMs: number): Promise<boolean> {
  return stat(file).then(
    ({ ctimeMs }) => ctimeMs > unixMs,
    (error: unknown) => errorCode(error) !== 'EACCES',
  );
}
