import * as z from 'zod/mini';
import { serverId, type ServerId } from '../../../sentinel/index.js';
import type { WriteLimits } from '../../engines/contract/engine.js';

/** The limits of each server: the operator's own, and those that it was given last. */
export interface AllLimits {
  readonly own: Map<ServerId, WriteLimits>;
  readonly given: Map<ServerId, WriteLimits>;
}

/** JSON for people to read, with the names that the engine gives to its limits. */
export function formatLimits({ own, given }: AllLimits): string {
  const content = { format: FORMAT, version: 1, servers: toRows(own), given: toRows(given) };
  return `${JSON.stringify(content, null, 1)}\n`;
}

/** Throws an error that says what is wrong with the text. */
export function parseLimits(text: string): AllLimits {
  const content: unknown = JSON.parse(text);
  const parsed = schema.safeParse(content);
  if (!parsed.success) throw new Error(z.prettifyError(parsed.error).replaceAll('\n', ' '));
  return { own: fromRows(parsed.data.servers), given: fromRows(parsed.data.given ?? []) };
}

const FORMAT = 'quorate-limits';
/** No engine takes a larger number. */
const LIMIT = z.int().check(z.nonnegative(), z.maximum(2_147_483_647));

/** A server, and beside it its limits. */
const row = z.pipe(
  z.pipe(
    z.looseObject({ server: z.string().check(z.regex(/^\S+:\d{1,5}$/)) }),
    z.transform(({ server, ...limits }) => ({ server, limits })),
  ),
  z.object({ server: z.string(), limits: z.record(z.string(), LIMIT) }),
);

/** Files of earlier versions have no `given`. */
const schema = z.strictObject({
  format: z.literal(FORMAT),
  version: z.literal(1),
  servers: z.array(row),
  given: z.optional(z.array(row)),
});

function toRows(limits: ReadonlyMap<ServerId, WriteLimits>) {
  return [...limits].map(([server, each]) => ({ server, ...each }));
}

function fromRows(rows: readonly z.infer<typeof row>[]): Map<ServerId, WriteLimits> {
  return new Map(rows.map(({ server, limits }) => [serverId(server), limits]));
}
