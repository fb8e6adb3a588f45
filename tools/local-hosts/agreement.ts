// Asks the monitors of a group over HTTP whether they agree on its state.

import type { FactDocument } from '../../src/api/fact.js';
import { PORTS } from './free-ports.js';

interface Monitor {
  readonly address: string;
  readonly group: string;
}

/** The fields of the group document that are needed here. */
export interface ReportedState {
  /** `ok`, or the kind of problem. */
  readonly state: string;
  /** The master's display name, which is just its address if that is unique. Null while there is no master. */
  readonly master: string | null;
  readonly epoch: number;
  readonly servers?: readonly { readonly server: string; readonly status: Fact }[];
  readonly notes?: readonly Fact[];
}

type Fact = Pick<FactDocument, 'kind' | 'text'>;

/** Null if all monitors agree that the group is healthy; otherwise the reason. */
export async function missingAgreement(plans: readonly Monitor[]): Promise<string | null> {
  const group = await agreedGroupState(plans);
  if (typeof group === 'string') return group;
  return group.state === 'ok' ? null : [`the monitors report "${group.state}"`, ...reasonsIn(group)].join('; ');
}

function reasonsIn({ servers = [], notes = [] }: ReportedState): string[] {
  const unhealthy = servers.filter(({ status }) => status.kind !== 'ok');
  return [...unhealthy.map(({ server, status }) => `${server} is "${status.text}"`), ...notes.map(({ text }) => text)];
}

/** The state that all these monitors report, or a description of why there is none. */
export async function agreedGroupState(plans: readonly Monitor[]): Promise<ReportedState | string> {
  const reported = await Promise.all(plans.map(stateOf));
  const [first = 'there is no monitor'] = reported;
  if (typeof first === 'string') return first;
  for (const [index, group] of reported.entries()) {
    if (typeof group === 'string') return group;
    if (isSame(group, first)) continue;
    return `${plans[0]?.address} reports ${describe(first)}, but ${plans[index]?.address} reports ${describe(group)}`;
  }
  return first;
}

function isSame(a: ReportedState, b: ReportedState): boolean {
  return a.master === b.master && a.epoch === b.epoch && a.state === b.state;
}

function describe({ master, epoch, state }: ReportedState): string {
  return `"${state}" with master ${master ?? 'none'} in epoch ${epoch}`;
}

async function stateOf({ address, group }: Monitor): Promise<ReportedState | string> {
  const url = `http://${address}:${PORTS.http}/api/v1/groups/${encodeURIComponent(group)}`;
  try {
    const response = await fetch(url, { signal: AbortSignal.timeout(1000) });
    const body: unknown = await response.json();
    return isReportedState(body) ? body : `${url} returned ${response.status} without a group document`;
  } catch (error) {
    return `${url}: ${reasonOf(error)}`;
  }
}

function isReportedState(body: unknown): body is ReportedState {
  if (typeof body !== 'object' || body === null) return false;
  const { state, master, epoch } = body as Record<string, unknown>;
  return typeof state === 'string' && (typeof master === 'string' || master === null) && typeof epoch === 'number';
}

/** `fetch` puts the actual reason into `cause`. */
function reasonOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  return error.cause instanceof Error ? error.cause.message : error.message;
}
