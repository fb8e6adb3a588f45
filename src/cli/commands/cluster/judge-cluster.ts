import { splitAddress } from '../../../platform/endpoint/host-port.js';
import {
  answeredIn,
  unansweredIn,
  inOrder,
  type AnsweredCheck,
  type CheckAnswers,
  type CheckResult,
} from './check-result.js';
import { clockResults } from './clock-check.js';

/** Compares the answers of all monitors. A check without an answer never passes; pure. */
export function judgeCluster(answers: CheckAnswers): readonly CheckResult[] {
  const answered = answeredIn(answers);
  const topics = answered.length === 0 ? [] : TOPICS;
  return inOrder([
    ...silentMonitors(answers),
    ...topics.flatMap((judge) => judge(answered)),
    ...answered.flatMap(hostResults),
  ]);
}

/** Each compares the monitors that have answered; there is at least one. */
const TOPICS: readonly ((answered: readonly AnsweredCheck[]) => readonly CheckResult[])[] = [
  linkResults,
  serverResults,
  secretResults,
  versionResults,
  settingResults,
  clockResults,
];

function silentMonitors(answers: CheckAnswers): readonly CheckResult[] {
  return unansweredIn(answers).map(({ host, error }) => ({
    result: 'unverified',
    hosts: [host],
    text: `not checked: ${error.message}`,
    hint:
      error.code === 'E_UNREACHABLE'
        ? 'start quorated there, and let its HTTP port through every firewall'
        : error.hint,
  }));
}

/** Each missing link once. The reason comes from the monitor that opens the connection, if that has answered. */
function linkResults(answered: readonly AnsweredCheck[]): readonly CheckResult[] {
  const hosts = hostsOf(answered);
  const missing = answered.flatMap(({ host, document }) =>
    document.links
      .filter(({ linked_seconds }) => linked_seconds === null)
      .filter(({ is_initiator, monitor }) => is_initiator || !hosts.includes(splitAddress(monitor).host))
      .map(({ monitor, problem, hint }) => fail(host, `no link to the monitor ${monitor}: ${problem}`, hint)),
  );
  return missing.length > 0 ? missing : [pass(hosts, 'linked with all other monitors')];
}

function serverResults(answered: readonly AnsweredCheck[]): readonly CheckResult[] {
  const unreached = answered.flatMap(({ host, document }) =>
    document.servers.flatMap(({ server, problem, hint }) =>
      problem === null ? [] : [fail(host, `does not reach the server ${server}: ${problem}`, hint)],
    ),
  );
  return unreached.length > 0 ? unreached : [pass(hostsOf(answered), 'reaches every server')];
}

/** Monitors link only if they know a common secret. A host without a secret reports that itself. */
function secretResults(answered: readonly AnsweredCheck[]): readonly CheckResult[] {
  if (!answered.every(({ document }) => document.has_secret)) return [];
  const hosts = hostsOf(answered);
  const links = answered.flatMap(({ document }) => document.links);
  const between = links.filter(({ monitor }) => hosts.includes(splitAddress(monitor).host));
  if (between.every(({ linked_seconds }) => linked_seconds !== null)) return [pass(hosts, 'the same secret')];
  const text = 'monitors without a link cannot prove that they have the same secret';
  return [{ result: 'unverified', hosts, text, hint: 'repair the links first' }];
}

function versionResults(answered: readonly AnsweredCheck[]): readonly CheckResult[] {
  const versions = byValue(answered, ({ document }) => document.version);
  const hosts = hostsOf(answered);
  if (versions.size === 1) return [pass(hosts, `Quorate ${[...versions.keys()].join()}`)];
  const text = `different versions of Quorate: ${spread(versions)}`;
  return [{ result: 'warn', hosts, text, hint: 'upgrade the older ones (docs/start/install.md#upgrade)' }];
}

function settingResults(answered: readonly AnsweredCheck[]): readonly CheckResult[] {
  const hosts = hostsOf(answered);
  const names = new Set(answered.flatMap(({ document }) => Object.keys(document.settings)));
  const different = [...names].flatMap((name): readonly CheckResult[] => {
    const values = byValue(answered, ({ document }) => JSON.stringify(document.settings[name] ?? null));
    const text = `${name} differs: ${spread(values)}`;
    const hint = 'write the same into quorate.yaml everywhere, and restart the monitors one by one';
    return values.size === 1 ? [] : [{ result: 'warn', hosts, text, hint }];
  });
  return different.length > 0 ? different : [pass(hosts, 'the same settings of the group')];
}

function hostResults({ host, document }: AnsweredCheck): readonly CheckResult[] {
  const { findings } = document;
  if (findings === null) {
    const text = 'its server and its rights could not be checked in time';
    return [{ result: 'unverified', hosts: [host], text, hint: 'run ts check config there, as root' }];
  }
  if (findings.length === 0) return [pass([host], 'its configuration, rights and server are right')];
  return findings.map(({ text, hint, is_blocking }) => ({
    result: is_blocking ? 'fail' : 'warn',
    hosts: [host],
    text,
    hint,
  }));
}

function pass(hosts: readonly string[], text: string): CheckResult {
  return { result: 'pass', hosts, text, hint: '' };
}

function fail(host: string, text: string, hint: string | null): CheckResult {
  return { result: 'fail', hosts: [host], text, hint: hint ?? '' };
}

function hostsOf(answered: readonly AnsweredCheck[]): readonly string[] {
  return answered.map(({ host }) => host);
}

/** The hosts that gave each value. */
function byValue(
  answered: readonly AnsweredCheck[],
  read: (check: AnsweredCheck) => string,
): ReadonlyMap<string, readonly string[]> {
  const hosts = new Map<string, readonly string[]>();
  for (const each of answered) hosts.set(read(each), [...(hosts.get(read(each)) ?? []), each.host]);
  return hosts;
}

/** `5 on 10.0.0.5, 10.0.0.6; 8 on 10.0.0.7` */
function spread(values: ReadonlyMap<string, readonly string[]>): string {
  return [...values].map(([value, hosts]) => `${value} on ${hosts.join(', ')}`).join('; ');
}
