import type { ProbeResult, ServerReport } from '../../../../sentinel/index.js';
import { isLoopback, splitAddress } from '../../../platform/endpoint/host-port.js';
import { inOrder, type CheckResult } from './check-result.js';

/** What was found at the address that clients use. */
export interface Access {
  readonly address: string;
  /** The numeric forms of the address; empty if its name is not known. */
  readonly resolved: readonly string[];
  /** The answers on several connections, because a load balancer may lead each to another server. */
  readonly answers: readonly ProbeResult[];
  /** What each server of the group answers at its own address. */
  readonly servers: ReadonlyMap<string, ProbeResult>;
}

type Verdict = Omit<CheckResult, 'hosts'>;

const SEE_TABLE = 'see ts show server';
const CHECK_WAY = 'check the firewall and the load balancer; for a virtual address see ts show address';

/** Whether clients reach the master at the address, now and after a failover; pure. */
export function judgeAccess(access: Access): readonly CheckResult[] {
  const { address, resolved, answers, servers } = access;
  const verdicts = answers.map((answer) => judgeAnswer(answer, access));
  if ([address, ...resolved].some((each) => isOneServer(each, [...servers.keys()]))) {
    const text = 'is the address of one server, so it does not follow a failover';
    verdicts.push({ result: 'warn', text, hint: 'give clients a virtual address or a load balancer' });
  }
  return inOrder(verdicts.map((verdict) => ({ ...verdict, hosts: [] }))).map((each) => ({ ...each, hosts: [address] }));
}

function isOneServer(address: string, servers: readonly string[]): boolean {
  const { host, port } = splitAddress(address);
  return servers.some((server) => server === address || (isLoopback(host) && splitAddress(server).port === port));
}

function judgeAnswer(answer: ProbeResult, { resolved, servers }: Access): Verdict {
  if (resolved.length === 0) return fail('the name cannot be resolved', 'check its spelling, and DNS');
  if (answer.kind === 'answered') return judgeServer(answer, servers);
  if (answer.kind === 'loading') return fail('leads to a server that is loading its data', SEE_TABLE);
  if (answer.kind !== 'faulty')
    return fail(answer.kind === 'refused' ? 'refuses the connection' : 'does not answer', CHECK_WAY);
  return fail(
    answer.detail,
    'check the port and the password; with TLS, the certificate of every server must name this host',
  );
}

/** A server is known by its process, because a load balancer hides its address. */
function judgeServer(report: ServerReport, servers: Access['servers']): Verdict {
  const [server] = [...servers].find(([, own]) => own.kind === 'answered' && own.instance === report.instance) ?? [];
  if (server === undefined) {
    const isCertain = [...servers.values()].every(({ kind }) => kind === 'answered');
    if (isCertain) return fail('leads to a server that is not in this group', 'check the port, and --group');
    return { result: 'unverified', text: 'leads to none of the servers that this host reaches', hint: SEE_TABLE };
  }
  if (report.role === 'replica')
    return { result: 'warn', text: `leads to the replica ${server}`, hint: 'use it only for reading' };
  if (!takesWrites(report)) return fail(`leads to ${server}, which refuses writes`, SEE_TABLE);
  const [rival] = [...servers].find(([other, own]) => other !== server && takesWrites(own)) ?? [];
  if (rival !== undefined) return fail(`leads to ${server}, but ${rival} takes writes, too`, SEE_TABLE);
  return { result: 'pass', text: `leads to the master ${server}, which takes writes`, hint: '' };
}

function takesWrites(answer: ProbeResult): boolean {
  return answer.kind === 'answered' && answer.role === 'master' && answer.isFenced !== true && answer.refusal === null;
}

function fail(text: string, hint: string): Verdict {
  return { result: 'fail', text, hint };
}
