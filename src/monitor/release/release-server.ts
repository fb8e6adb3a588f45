// Releases one server of a removed group: first through its engine, and only then from the packet filter.

import type { ProbeResult, ServerId } from '../../../sentinel/index.js';
import { STAYS_FENCED, type Engine, type ReleaseResult } from '../../engines/contract/engine.js';
import type { FenceOutcome } from '../../host/fence/method.js';

export interface ServerRelease {
  readonly server: ServerId;
  /** The group's last master; null if that is unknown. */
  readonly master: ServerId | null;
  readonly engine: Pick<Engine, 'attach'>;
  /** Probes all servers of the group, without changing them. */
  readonly probe: () => Promise<ReadonlyMap<ServerId, ProbeResult>>;
  /** Lets this monitor through a watchdog that has expired. */
  readonly admit: () => Promise<unknown>;
  /** Resolves with the reason if that fails. */
  readonly disarmGuard: () => Promise<string | null>;
  /** Disarms the watchdog, removes the port block, and stops guarding the port. */
  readonly open: () => Promise<readonly FenceOutcome[]>;
}

const TIMEOUT_MS = 8000;

export async function releaseServer(release: ServerRelease): Promise<ReleaseResult> {
  const { server, master, engine, probe, admit, disarmGuard, open } = release;
  await admit();
  const probes = await probe();
  const refusal = whyNotReleased(server, master, probes);
  if (refusal !== null) return { isDone: false, reason: `${server} ${refusal}` };
  // Nothing would undo a fence that the guard applied after the release.
  const obstacle = await disarmGuard();
  await admit();
  const attached = engine.attach(server);
  const result = await attached.release?.({ mayUnfence: server === master, timeoutMs: TIMEOUT_MS });
  await attached.close();
  // The last master and the replicas may serve even if their files remain to be repaired.
  const own = probes.get(server);
  const mayServe = server === master || (own?.kind === 'answered' && own.role === 'replica');
  const outcomes = result?.isDone === false && !mayServe ? [] : await open();
  const failure = outcomes.find((outcome) => outcome.result === 'failed');
  if (failure !== undefined)
    return { isDone: false, reason: `${server} may be blocked by nftables: ${failure.detail}` };
  if (obstacle !== null && result?.isDone !== false)
    return { isDone: false, reason: `${server} may yet be fenced by its guard: ${obstacle}` };
  return result ?? { isDone: true, warning: null };
}

/** A former master may be fenced only by the packet filter. And the operator may have promoted a replica since. */
export function whyNotReleased(
  server: ServerId,
  master: ServerId | null,
  probes: ReadonlyMap<ServerId, ProbeResult>,
): string | null {
  const own = probes.get(server);
  if (own?.kind === 'answered' && own.role === 'replica') return null;
  const [rival] = [...probes].flatMap(([other, result]) =>
    other !== server && result.kind === 'answered' && result.role === 'master' && result.isFenced !== true ? other : [],
  );
  if (own?.kind !== 'answered') {
    return own?.kind === 'faulty' ? `cannot be checked: ${own.detail}` : 'does not respond: start it';
  }
  if (rival !== undefined) return `is left as it is, because ${rival} is a master too: make one a replica of the other`;
  if (master !== null && master !== server) return STAYS_FENCED;
  // A master that has been serving all along loses nothing by the absence of another server.
  const followed = [...probes.values()].map((result) => (result.kind === 'answered' ? result.upstream?.master : null));
  const [unseen] = [...probes].flatMap(([other, { kind }]) =>
    kind !== 'answered' && (own.isFenced === true || master === null || followed.includes(other)) ? other : [],
  );
  return unseen === undefined
    ? null
    : `is left as it is while ${unseen} does not respond, which may have been promoted`;
}
