// The value that the voting core replicates for the cluster. It holds the configuration and the operations, so that one
// compare-and-set decides about both. Each write has a new version, but only a change of the configuration a new revision.

import type { Value } from '../../../sentinel/index.js';

export interface Register {
  /** As `encodeRevision` returns it. Revision 0 has no text. */
  readonly configuration: Value;
  /** JSON on one line. */
  readonly operations: string;
}

/** The room that the configuration leaves for the operations, in characters. */
export const MAX_OPERATIONS_LENGTH = 40_000;

export function packRegister(version: number, { configuration, operations }: Register): Value {
  const { revision, level, text } = configuration;
  return { revision: version, level, text: `${revision}\n${operations}\n${text}` };
}

export function unpackRegister({ level, text: packed }: Value): Register {
  const [revision = '', operations = '', text = ''] = packed.split('\n', 3);
  return { configuration: { revision: Number.parseInt(revision, 10) || 0, level, text }, operations };
}
