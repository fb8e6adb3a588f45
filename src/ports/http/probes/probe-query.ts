import { AppError } from '../../../platform/errors.js';
import { size } from '../../../platform/values/quantity.js';

/** What follows the question mark of a probe. */
export interface ProbeQuery {
  /** Null: the first group of the configuration. */
  readonly group: string | null;
  /** How many bytes a replica may lack; null means no limit. */
  readonly maxLagBytes: number | null;
}

/** What may follow the question mark of a probe. The ping paths name the group themselves. */
export function probeKeys(path: string): readonly string[] {
  return path.startsWith('/v2/ping/') ? [] : ['group', 'lag'];
}

/** Reads `?group=telemetry&lag=10MB`. Throws AppError E_USAGE. */
export function readProbeQuery(query: URLSearchParams): ProbeQuery {
  return { group: query.get('group'), maxLagBytes: readLag(query.get('lag')) };
}

const lag = size('0B', '1000GB');

function readLag(text: string | null): number | null {
  if (text === null) return null;
  // Patroni has bare numbers, and kB for 1024 bytes.
  const reading = lag.read(/^\d+$/.test(text) ? `${text}B` : text.replace(/kB$/, 'KiB'));
  if ('value' in reading) return reading.value;
  throw new AppError('E_USAGE', `lag ${reading.problem}`, { hint: `Write a number of bytes, or ${reading.hint}.` });
}
