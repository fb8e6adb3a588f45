import type { Concern, ProbeResult, ServerId, ServerReport } from '../../../../sentinel/index.js';
import type { Timers } from '../../../platform/timers.js';
import type { Audit } from './audit.js';
import type { Finding } from './finding.js';

export interface AuditorOptions {
  readonly server: ServerId;
  readonly timers: Timers;
  readonly audit: (request: { triesWrite: boolean }) => Promise<Audit>;
}

/** Time between two audits, and until a new finding is checked again, in ms. */
const PERIOD_MS = 10_000;
const CONFIRM_MS = 1000;

/**
 * Adds the findings of the latest audits to each report, and begins the next audit when it is due. No probe waits for
 * one. A finding counts when two audits in a row have it: a switchover pauses writes, too.
 */
export function createAuditor({ server, timers, audit }: AuditorOptions): (result: ProbeResult) => ProbeResult {
  let known = newKnowledge('');
  const run = async (of: Knowledge, { role, isFenced }: ServerReport): Promise<void> => {
    of.dueAtMs = Number.POSITIVE_INFINITY;
    const { setup, access } = await audit({ triesWrite: role === 'master' && isFenced !== true });
    of.setup = setup ?? of.setup;
    const found = [...access, ...of.setup];
    of.confirmed = found.filter(({ problem }) => of.latest.some((each) => each.problem === problem));
    of.latest = found;
    const isUrgent = access.length > 0 || of.confirmed.length < found.length;
    of.dueAtMs = timers.nowMs() + (isUrgent ? CONFIRM_MS : PERIOD_MS);
  };
  return (result) => {
    if (result.kind !== 'answered') return result;
    if (known.instance !== result.instance) known = newKnowledge(result.instance);
    if (timers.nowMs() >= known.dueAtMs) void run(known, result);
    const { confirmed } = known;
    if (confirmed.length === 0) return result;
    const concerns = confirmed.map((finding) => concernOf(server, finding, result));
    const isUnpromotable = confirmed.some((finding) => finding.isUnpromotable === true);
    const isMisconfigured = result.role === 'replica' && confirmed.some((finding) => finding.isMisconfigured === true);
    const refusal = result.refusal ?? (isMisconfigured ? 'misconfigured' : null);
    return { ...result, concerns, refusal, ...(isUnpromotable ? { isUnpromotable } : {}) };
  };
}

/** What is known of one process of the server. */
interface Knowledge {
  readonly instance: string;
  dueAtMs: number;
  /** From the last audit that could log in. */
  setup: readonly Finding[];
  latest: readonly Finding[];
  confirmed: readonly Finding[];
}

function newKnowledge(instance: string): Knowledge {
  return { instance, dueAtMs: Number.NEGATIVE_INFINITY, setup: [], latest: [], confirmed: [] };
}

/** Without the cause, so that all monitors have the same text. */
function concernOf(
  server: ServerId,
  { problem, hint, word, isUnpromotable, isMisconfigured, stopsWrites }: Finding,
  { role }: ServerReport,
): Concern {
  const replicasWord = isUnpromotable === true ? 'not promotable' : isMisconfigured === true ? 'misconfigured' : null;
  return {
    word: word ?? (role === 'replica' ? replicasWord : null),
    ...(stopsWrites && { stopsWrites }),
    text: `${server} ${problem}. ${hint.charAt(0).toUpperCase()}${hint.slice(1)}`,
  };
}
