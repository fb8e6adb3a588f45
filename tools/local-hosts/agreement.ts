import type { FactDocument } from '../../src/api/fact.js';
import { PORTS } from './free-ports.js';
import type { MonitorPlan } from './monitor-process.js';

/** What a monitor tells about a group by HTTP. Only the fields that are used here. */
export interface ToldGroupState {
  /** `ok`, or a word for the problem. */
  readonly state: string;
  /** The master's name for people: the address alone if that is unique. Null while there is no master. */
  readonly master: string | null;
  readonly epoch: number;
  readonly servers?: readonly { readonly server: string; readonly status: Told }[];
  /** What is wrong, and what to do. */
  readonly notes?: readonly Told[];
}

type Told = Pick<FactDocument, 'kind' | 'text'>;

/** Why the monitors do not yet agree that all is well; null when they do. */
export async function missingAgreement(plans: readonly MonitorPlan[]): Promise<string | null> {
  const table = await agreedGroupState(plans);
  if (typeof table === 'string') return table;
  return table.state === 'ok' ? null : [`the monitors say "${table.state}"`, ...reasonsIn(table)].join('; ');
}

function reasonsIn({ servers = [], notes = [] }: ToldGroupState): string[] {
  const unwell = servers.filter(({ status }) => status.kind !== 'ok');
  return [...unwell.map(({ server, status }) => `${server} is "${status.text}"`), ...notes.map(({ text }) => text)];
}

/** The table that all these monitors show. If there is none, the reason in words. */
export async function agreedGroupState(plans: readonly MonitorPlan[]): Promise<ToldGroupState | string> {
  const told = await Promise.all(plans.map(tableOf));
  const [first = 'there is no monitor'] = told;
  if (typeof first === 'string') return first;
  for (const [place, table] of told.entries()) {
    if (typeof table === 'string') return table;
    if (isSame(table, first)) continue;
    return `${plans[0]?.address} tells ${inWords(first)}, but ${plans[place]?.address} tells ${inWords(table)}`;
  }
  return first;
}

function isSame(a: ToldGroupState, b: ToldGroupState): boolean {
  return a.master === b.master && a.epoch === b.epoch && a.state === b.state;
}

function inWords({ master, epoch, state }: ToldGroupState): string {
  return `"${state}" with master ${master ?? 'none'} in epoch ${epoch}`;
}

/** The table that one monitor shows. If there is none, the reason in words. */
async function tableOf({ address, group }: MonitorPlan): Promise<ToldGroupState | string> {
  const url = `http://${address}:${PORTS.http}/api/v1/groups/${encodeURIComponent(group)}`;
  try {
    const response = await fetch(url, { signal: AbortSignal.timeout(1000) });
    const body: unknown = await response.json();
    return isToldGroupState(body) ? body : `${url} answers ${response.status} without a table`;
  } catch (error) {
    return `${url}: ${reasonOf(error)}`;
  }
}

function isToldGroupState(body: unknown): body is ToldGroupState {
  if (typeof body !== 'object' || body === null) return false;
  const { state, master, epoch } = body as Record<string, unknown>;
  return typeof state === 'string' && (typeof master === 'string' || master === null) && typeof epoch === 'number';
}

/** The HTTP client puts the reason into `cause`. */
function reasonOf(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  return error.cause instanceof Error ? error.cause.message : error.message;
}
