// Compares the monitors' self-checks and derives the findings of `ts check cluster`.

import { splitAddress } from '../../../platform/endpoint/host-port.js';
import {
  completedChecks,
  failedChecks,
  sortResults,
  type CompletedCheck,
  type CheckResponses,
  type CheckResult,
} from './check-result.js';
import { clockResults } from './clock-check.js';
import { latencyResults } from './latency-check.js';
import { machineResults } from './machine-check.js';

/** A monitor that did not respond never passes. */
export function evaluateCluster(responses: CheckResponses): readonly CheckResult[] {
  const completed = completedChecks(responses);
  const topics = completed.length === 0 ? [] : TOPICS;
  return sortResults([
    ...silentMonitors(responses),
    ...topics.flatMap((evaluate) => evaluate(completed)),
    ...onePerHost(completed).flatMap(hostResults),
  ]);
}

/** Each is called with at least one completed check. */
const TOPICS: readonly ((completed: readonly CompletedCheck[]) => readonly CheckResult[])[] = [
  linkResults,
  serverResults,
  secretResults,
  (completed) => versionResults(onePerHost(completed)),
  settingResults,
  (completed) => clockResults(onePerHost(completed)),
  latencyResults,
  machineResults,
];

function silentMonitors(responses: CheckResponses): readonly CheckResult[] {
  return failedChecks(responses).map(({ host, error }) => ({
    result: 'unverified',
    hosts: [host],
    text: `not checked: ${error.message}`,
    hint:
      error.code === 'E_UNREACHABLE' ? 'start quorated there, and allow its HTTP port in all firewalls' : error.hint,
  }));
}

/** Reports each missing link once, preferring the reason given by its initiator. */
function linkResults(completed: readonly CompletedCheck[]): readonly CheckResult[] {
  const hosts = hostsOf(completed);
  const missing = completed.flatMap(({ host, document }) =>
    document.links
      .filter(({ connected_seconds }) => connected_seconds === null)
      .filter(({ is_initiator, monitor }) => is_initiator || !hosts.includes(splitAddress(monitor).host))
      .map(({ monitor, problem, hint }) => fail(host, `no link to the monitor ${monitor}: ${problem}`, hint)),
  );
  return missing.length > 0 ? missing : [pass(hosts, 'linked with all other monitors')];
}

function serverResults(completed: readonly CompletedCheck[]): readonly CheckResult[] {
  const unreached = completed.flatMap(({ host, document }) =>
    document.servers.flatMap(({ server, problem, hint }) =>
      problem === null ? [] : [fail(host, `cannot reach the server ${server}: ${problem}`, hint)],
    ),
  );
  return unreached.length > 0 ? unreached : [pass(hostsOf(completed), 'reaches every server')];
}

/** A link proves a shared secret. A host without a secret reports that in its own findings. */
function secretResults(completed: readonly CompletedCheck[]): readonly CheckResult[] {
  if (!completed.every(({ document }) => document.has_secret)) return [];
  const hosts = hostsOf(completed);
  const links = completed.flatMap(({ document }) => document.links);
  const between = links.filter(({ monitor }) => hosts.includes(splitAddress(monitor).host));
  if (between.every(({ connected_seconds }) => connected_seconds !== null)) return [pass(hosts, 'secrets match')];
  const text = 'secrets cannot be compared without a link';
  return [{ result: 'unverified', hosts, text, hint: 'repair the links first' }];
}

function versionResults(completed: readonly CompletedCheck[]): readonly CheckResult[] {
  const versions = byValue(completed, ({ document }) => document.version);
  const hosts = hostsOf(completed);
  if (versions.size === 1) return [pass(hosts, `Quorate ${[...versions.keys()].join()}`)];
  const text = `different versions of Quorate: ${spread(versions)}`;
  return [{ result: 'warn', hosts, text, hint: 'upgrade the older ones (docs/start/install.md#upgrade)' }];
}

function settingResults(completed: readonly CompletedCheck[]): readonly CheckResult[] {
  const groups = [...new Set(completed.map(({ document }) => document.group))];
  const different = groups.flatMap((group) => {
    const results = differingSettings(completed.filter(({ document }) => document.group === group));
    return groups.length === 1 ? results : results.map((each) => ({ ...each, text: `${group}: ${each.text}` }));
  });
  return different.length > 0 ? different : [pass(hostsOf(completed), 'group settings match')];
}

function differingSettings(ofGroup: readonly CompletedCheck[]): readonly CheckResult[] {
  const names = new Set(ofGroup.flatMap(({ document }) => Object.keys(document.settings)));
  return [...names].flatMap((name): readonly CheckResult[] => {
    const values = byValue(ofGroup, ({ document }) => settingText(name, document.settings[name]));
    const text = `${name} differs: ${spread(values)}`;
    const hint = 'see ts status; if it is a key of the host, use the same value in every quorate.yaml';
    return values.size === 1 ? [] : [{ result: 'warn', hosts: hostsOf(ofGroup), text, hint }];
  });
}

/** A switchover reorders the servers, and a monitor reports the order that they had when it started the group. */
function settingText(name: string, value: unknown): string {
  return JSON.stringify(name === 'servers' && Array.isArray(value) ? value.map(String).toSorted() : (value ?? null));
}

function hostResults({ host, document }: CompletedCheck): readonly CheckResult[] {
  const { findings } = document;
  if (findings === null) {
    const text = 'the server and privilege checks timed out';
    return [{ result: 'unverified', hosts: [host], text, hint: 'run ts check config there, as root' }];
  }
  if (findings.length === 0) return [pass([host], 'configuration, privileges and server are valid')];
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

function hostsOf(completed: readonly CompletedCheck[]): readonly string[] {
  return [...new Set(completed.map(({ host }) => host))];
}

/** For what does not depend on the group. */
function onePerHost(completed: readonly CompletedCheck[]): readonly CompletedCheck[] {
  return [...new Map(completed.map((check) => [check.host, check])).values()];
}

/** Groups the hosts by the value they reported. */
function byValue(
  completed: readonly CompletedCheck[],
  read: (check: CompletedCheck) => string,
): ReadonlyMap<string, readonly string[]> {
  const hosts = new Map<string, readonly string[]>();
  for (const each of completed) hosts.set(read(each), [...(hosts.get(read(each)) ?? []), each.host]);
  return hosts;
}

/** `5 on 10.0.0.5, 10.0.0.6; 8 on 10.0.0.7` */
function spread(values: ReadonlyMap<string, readonly string[]>): string {
  return [...values].map(([value, hosts]) => `${value} on ${hosts.join(', ')}`).join('; ');
}
