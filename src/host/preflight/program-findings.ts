import { dirname } from 'node:path';
import type { Finding } from './finding.js';
import type { HostView } from './host-view.js';
import type { PlacedGroup } from './placed-group.js';

const HOOKS = ['claim', 'release', 'verify'] as const;

/** Hooks that cannot be run. Otherwise this would only show in the middle of a failover. */
export function hooksFindings(host: HostView, { group, path }: PlacedGroup): readonly Finding[] {
  return HOOKS.flatMap((hook): readonly Finding[] => {
    const program = group.addressHooks?.[hook][0];
    const why = program === undefined ? null : host.whyNotRun(program);
    if (why === null) return [];
    const hint = 'name a program that the user of the monitor may run, by its absolute path';
    return [{ path: [...path, 'address_hooks', hook, 0], problem: why, hint, isObstacle: true }];
  });
}

/** Programs for a failover that cannot be run. Only a warning: the agent may have other rights than this user. */
export function failoverProgramFindings(host: HostView, { group, path }: PlacedGroup): readonly Finding[] {
  const commands = [
    ...Object.entries(group.engineKeys['command'] ?? {}).map(([name, words]) => ['command', name, words] as const),
    ...Object.entries(group.powerFence ?? {}).map(([name, words]) => ['power_fence', name, words] as const),
  ];
  return commands.flatMap(([key, name, words]): readonly Finding[] => {
    const program: unknown = Array.isArray(words) ? words[0] : undefined;
    const problem = typeof program === 'string' ? host.whyNotRun(program) : null;
    const hint = 'a failover needs it: name a program by its absolute path';
    return problem === null ? [] : [{ path: [...path, key, name, 0], problem, hint, isObstacle: false }];
  });
}

/** A small Perl program runs beside the monitor. It removes the addresses in time, even if the monitor has died. */
const PERL = '/usr/bin/perl';

/** Perl is part of every Debian, but not of every image of a container. */
export function perlFindings(host: HostView, { path }: PlacedGroup): readonly Finding[] {
  const why = host.whyNotRun(PERL);
  if (why === null) return [];
  const problem = `needs ${PERL} to be moved, which ${why}`;
  const at = [...path, 'virtual_addresses', 0, 'address'];
  return [{ path: at, problem, hint: 'apt-get install perl-base', isObstacle: true }];
}

/** What is missing on this host before keepalived can move addresses. */
export function keepalivedFindings(host: HostView, { group, path }: PlacedGroup): readonly Finding[] {
  const missing: Finding = {
    path: [...path, 'address_mode'],
    problem: 'needs keepalived, which is not installed on this host',
    hint: 'apt-get install keepalived',
    isObstacle: true,
  };
  const directory = dirname(group.keepalived?.trackFile ?? '/');
  const homeless: Finding = {
    path: [...path, 'keepalived', 'track_file'],
    problem: `its directory ${directory} does not exist`,
    hint: 'make it before keepalived starts, with a line in /etc/tmpfiles.d',
    isObstacle: true,
  };
  const ofKeepalived = host.keepalived() === null ? [missing] : [];
  const ofDirectory = host.isDirectory(directory) ? [] : [homeless];
  return [...perlFindings(host, { group, path }), ...ofKeepalived, ...ofDirectory];
}
