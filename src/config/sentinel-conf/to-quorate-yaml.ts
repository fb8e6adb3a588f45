// Converts the settings of a Sentinel into quorate.yaml. Comments at the end of the file list every difference.

import { Document, isCollection } from 'yaml';
import { monitorId, type MonitorId, type ServerId } from '../../../sentinel/index.js';
import { RESP_PORT, isLoopback, joinAddress, splitAddress } from '../../platform/endpoint/host-port.js';
import type { SentinelConf, SentinelGroup } from './read.js';

/** The Sentinel that owns the file. `localAddress` is used if the file names no address for it. */
export function ownerOf({ announceIp, bind, port }: SentinelConf, localAddress: string): MonitorId {
  const isRoutable = (address: string) => !isLoopback(address) && address !== '0.0.0.0' && address !== '::';
  const bound = bind.every(isLoopback) ? bind[0] : bind.find(isRoutable);
  return monitorId(joinAddress(announceIp ?? bound ?? localAddress, port));
}

/** The file for `self`, which is one of `monitors`. */
export function toQuorateYaml(conf: SentinelConf, self: MonitorId, monitors: readonly MonitorId[]): string {
  const { host: address, port } = splitAddress(self);
  const groups = [...conf.groups.values()];
  const others = monitors.filter((monitor) => monitor !== self);
  const adjusted: string[] = [];
  if (conf.password !== null)
    adjusted.push('monitor.password protects changes only; unlike requirepass, it lets any client read');
  if (others.length === 0) adjusted.push('no other monitor is known: add all of them to peers');
  const document = new Document({
    monitor: {
      address,
      ...(port === RESP_PORT ? {} : { resp_port: port }),
      peers: others.map((monitor) => shortened(monitor, port)),
      secret_file: 'secret',
      ...(conf.password === null ? {} : { password: conf.password }),
      ...(conf.logLevel === 'info' ? {} : { log_level: conf.logLevel }),
    },
    groups: groups.map((group) => groupTree(group, { voters: monitors.length, adjusted })),
  });
  for (const path of [['monitor', 'peers'], ...groups.map((_, index) => ['groups', index, 'servers'])]) {
    const list = document.getIn(path, true);
    if (isCollection(list)) list.flow = true;
  }
  document.commentBefore = asComment(HEAD);
  document.comment = asComment([
    ...conf.omitted.map((text) => `Not converted: ${text}`),
    ...adjusted.map((text) => `Check: ${text}`),
    ...DIFFERENCES,
  ]);
  return document.toString({ flowCollectionPadding: false, lineWidth: 0 });
}

const REDIS_PORT = 6379;
/** The limits of `down_after` and `reboot_after` in quorate.yaml, in ms. */
const DOWN_AFTER_MS = { min: 100, max: 600_000 };
const MAX_REBOOT_MS = 86_400_000;

const HEAD = [
  'For /etc/quorate/quorate.yaml. Create the file `secret` beside it on one host, and copy it to the others:',
  '  head -c 32 /dev/urandom | base64 > /etc/quorate/secret',
];

const DIFFERENCES = [
  'New: a master that loses the majority of the monitors, or too many replicas, refuses writes (lease, min_healthy_replicas).',
  'New: a replica more than 1 MB behind is not promoted unless you allow it (max_lag).',
];

interface GroupContext {
  readonly voters: number;
  /** Collects what had to be changed, one sentence each. */
  readonly adjusted: string[];
}

function groupTree(group: SentinelGroup, { voters, adjusted }: GroupContext): object {
  const { name, quorum, parallelSyncs, auth } = group;
  // Each Sentinel lists the replicas in another order, but all hosts must get the same.
  const servers = [...new Set([group.master, ...[...group.replicas].toSorted()])];
  const downAfterMs = Math.min(Math.max(group.downAfterMs, DOWN_AFTER_MS.min), DOWN_AFTER_MS.max);
  const rebootAfterMs = Math.min(Math.max(group.rebootAfterMs, downAfterMs), MAX_REBOOT_MS);
  const isQuorumPossible = quorum <= voters;
  if (downAfterMs !== group.downAfterMs) adjusted.push(`down_after of ${name} was ${group.downAfterMs} ms`);
  if (!isQuorumPossible) adjusted.push(`the quorum of ${name} was ${quorum}, more than the number of known monitors`);
  if (servers.length === 1) adjusted.push(`no replica of ${name} is known: add all of them to servers`);
  return {
    name,
    engine: 'redis',
    servers: servers.map((server) => shortened(server, REDIS_PORT)),
    ...(isQuorumPossible && quorum !== Math.floor(voters / 2) + 1 ? { quorum } : {}),
    down_after: durationText(downAfterMs),
    ...(group.rebootAfterMs === 0 ? {} : { reboot_after: durationText(rebootAfterMs) }),
    ...(parallelSyncs === servers.length ? {} : { parallel_syncs: parallelSyncs }),
    ...(Object.keys(auth).length === 0 ? {} : { auth }),
  };
}

function shortened(id: MonitorId | ServerId, usualPort: number): string {
  const { host, port } = splitAddress(id);
  return port === usualPort ? host : id;
}

function durationText(ms: number): string {
  return ms % 1000 === 0 ? `${ms / 1000}s` : `${ms}ms`;
}

function asComment(lines: readonly string[]): string {
  return lines.map((line) => ` ${line}`).join('\n');
}
