import { missingAgreement } from './agreement.js';
import { prepareQuorated, type MonitorKind, type QuoratedParts } from './monitor-process.js';

/** `quorated`, which answers by HTTP. */
export function quoratedKind(parts: QuoratedParts): MonitorKind {
  return { name: 'quorated', prepare: prepareQuorated(parts), missing: missingAgreement };
}
