// Decides from probe results whether an address routes clients to the master, now and after a failover.

import type { ProbeResult, ServerReport } from '../../../../sentinel/index.js';
import { isLoopback, splitAddress, type Address } from '../../../platform/endpoint/host-port.js';
import { sortResults, type CheckResult } from './check-result.js';

export interface Access {
  readonly address: string;
  /** Empty if the name does not resolve. */
  readonly resolved: readonly string[];
  /** Probes over several connections, since a load balancer may route each to a different server. */
  readonly answers: readonly ProbeResult[];
  /** Direct probes of each server. */
  readonly servers: ReadonlyMap<string, ProbeResult>;
}

export type Verdict = Omit<CheckResult, 'hosts'>;

export const SEE_TABLE = 'see ts show server';
const CHECK_ROUTE = 'check the firewall and the load balancer; for a virtual address see ts show address';

export function evaluateAccess(access: Access): readonly CheckResult[] {
  const verdicts = access.answers.map((response) => evaluateProbe(response, access));
  return resultsFor(access, [...access.servers.keys()], verdicts);
}

/** For a server whose protocol is unknown. `master` is null if none is working. */
export function evaluatePort(state: 'open' | 'refused' | 'silent', master: string | null): Verdict {
  if (master === null) return fail('the group has no working master', SEE_TABLE);
  return state === 'open' ? { result: 'pass', text: 'accepts TCP connections', hint: '' } : noResponse(state);
}

/** Adds what can be said of the address itself. */
export function resultsFor(
  { address, resolved }: Pick<Access, 'address' | 'resolved'>,
  servers: readonly string[],
  found: readonly Verdict[],
): readonly CheckResult[] {
  const verdicts =
    resolved.length === 0 ? [fail('the name cannot be resolved', 'check its spelling, and DNS')] : [...found];
  if ([address, ...resolved].some((each) => isOneServer(each, servers))) {
    const text = 'is the address of one server, so it does not follow a failover';
    verdicts.push({ result: 'warn', text, hint: 'give clients a virtual address or a load balancer' });
  }
  return sortResults(verdicts.map((verdict) => ({ ...verdict, hosts: [] }))).map((each) => ({
    ...each,
    hosts: [address],
  }));
}

function isOneServer(address: string, servers: readonly string[]): boolean {
  const { host, port } = splitAddress(address);
  // A server on a loopback address listens on no other one.
  const isAlias = (server: Address): boolean => isLoopback(host) && !isLoopback(server.host) && server.port === port;
  return servers.some((server) => server === address || isAlias(splitAddress(server)));
}

function evaluateProbe(response: ProbeResult, { servers }: Access): Verdict {
  if (response.kind === 'answered') return evaluateServer(response, servers);
  if (response.kind === 'loading') return fail('routes to a server that is loading its data', SEE_TABLE);
  if (response.kind !== 'faulty') return noResponse(response.kind);
  return fail(
    response.detail,
    'check the port and the password; with TLS, the certificate of every server must name this host',
  );
}

/** Servers are identified by instance ID, because a load balancer hides their addresses. */
function evaluateServer(report: ServerReport, servers: Access['servers']): Verdict {
  const [server] = [...servers].find(([, own]) => own.kind === 'answered' && own.instance === report.instance) ?? [];
  if (server === undefined) {
    const isCertain = [...servers.values()].every(({ kind }) => kind === 'answered');
    if (isCertain) return fail('routes to a server that is not in this group', 'check the port, and --group');
    return { result: 'unverified', text: 'routes to none of the servers reachable from this host', hint: SEE_TABLE };
  }
  if (report.role === 'replica')
    return { result: 'warn', text: `routes to the replica ${server}`, hint: 'use it only for reading' };
  if (!acceptsWrites(report)) return fail(`routes to ${server}, which refuses writes`, SEE_TABLE);
  const [rival] = [...servers].find(([other, own]) => other !== server && acceptsWrites(own)) ?? [];
  if (rival !== undefined) return fail(`routes to ${server}, but ${rival} also accepts writes`, SEE_TABLE);
  return { result: 'pass', text: `routes to the master ${server}, which accepts writes`, hint: '' };
}

function acceptsWrites(response: ProbeResult): boolean {
  return (
    response.kind === 'answered' &&
    response.role === 'master' &&
    response.isFenced !== true &&
    response.refusal === null
  );
}

export function noResponse(kind: ProbeResult['kind']): Verdict {
  return fail(kind === 'refused' ? 'refuses the connection' : 'does not respond', CHECK_ROUTE);
}

export function fail(text: string, hint: string): Verdict {
  return { result: 'fail', text, hint };
}
