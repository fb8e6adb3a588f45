import { Document, isCollection } from 'yaml';
import type { MonitorId, ServerId } from '../../../../sentinel/index.js';
import { RESP_PORT, splitAddress } from '../../../platform/endpoint/host-port.js';
import type { GroupConfig } from '../../../config/config.js';
import type { DropInConfig } from './to-monitor-config.js';

export interface QuorateYamlOptions {
  /** The monitor of the file, as the file of a Sentinel has it: which one of them is chosen by `host`. */
  readonly config: DropInConfig;
  readonly self: MonitorId;
  /** Settings that cannot be taken over, one sentence each. */
  readonly remarks: readonly string[];
}

/** The text of quorate.yaml for one host of a group that Sentinels watched so far. */
export function toQuorateYaml({ config, self, remarks }: QuorateYamlOptions): string {
  const { host: address, port } = splitAddress(self);
  const monitors = monitorsOf(config);
  const others = monitors.filter((monitor) => monitor !== self);
  const adjusted = [...config.scripts.groups].flatMap(([group, { notification, reconfiguration }]) =>
    notification === null && reconfiguration === null ? [] : `the scripts of ${group} do not run: ${INSTEAD}`,
  );
  if (others.length === 0) adjusted.push('no other monitor is known: add all of them to peers');
  const document = new Document({
    monitor: {
      address,
      ...(port === RESP_PORT ? {} : { resp_port: port }),
      peers: others.map((monitor) => shortened(monitor, port)),
      secret_file: 'secret',
      ...(config.password === null ? {} : { password: config.password }),
      ...(config.logLevel === 'info' ? {} : { log_level: config.logLevel }),
    },
    groups: config.groups.map((group) => groupTree(group, { voters: monitors.length, adjusted })),
  });
  for (const path of [['monitor', 'peers'], ...config.groups.map((_, place) => ['groups', place, 'servers'])]) {
    const list = document.getIn(path, true);
    if (isCollection(list)) list.flow = true;
  }
  document.commentBefore = asComment(HEAD);
  document.comment = asComment([...[...remarks, ...adjusted].map((remark) => `Not as before: ${remark}`), ...NEWS]);
  return document.toString({ flowCollectionPadding: false, lineWidth: 0 });
}

/** Every monitor that the file knows, itself first. */
export function monitorsOf({ monitor, peers }: DropInConfig): readonly MonitorId[] {
  return [monitor, ...peers];
}

const REDIS_PORT = 6379;
/** The limits of `down_after` and `reboot_after` in quorate.yaml, in ms. */
const DOWN_AFTER_MS = { least: 100, most: 600_000 };
const MAX_REBOOT_MS = 86_400_000;

const INSTEAD = 'notifications.program is similar, but has other arguments';

const HEAD = [
  'For /etc/quorate/quorate.yaml. The file `secret` beside it is made on one host, and copied to the others:',
  '  head -c 32 /dev/urandom | base64 > /etc/quorate/secret',
];

const NEWS = [
  'New: a master without the promise of a majority, or without any replica that answers, refuses writes (lease, min_healthy_replicas).',
  'New: a replica that lacks more than 1 MB is not promoted unless you allow it (max_lag).',
];

interface GroupSurroundings {
  readonly voters: number;
  /** Collects what had to be changed, one sentence each. */
  readonly adjusted: string[];
}

function groupTree(group: GroupConfig, { voters, adjusted }: GroupSurroundings): object {
  const { name, servers, quorum, parallelSyncs, auth } = group;
  const downAfterMs = Math.min(Math.max(group.downAfterMs, DOWN_AFTER_MS.least), DOWN_AFTER_MS.most);
  const rebootAfterMs = Math.min(Math.max(group.rebootAfterMs, downAfterMs), MAX_REBOOT_MS);
  const isQuorumPossible = quorum !== null && quorum <= voters;
  if (downAfterMs !== group.downAfterMs) adjusted.push(`down_after of ${name} was ${group.downAfterMs} ms`);
  if (!isQuorumPossible) adjusted.push(`the quorum of ${name} was ${quorum}, more than the monitors that are known`);
  if (servers.length === 1) adjusted.push(`no replica of ${name} is known: add all of them to servers`);
  return {
    name,
    engine: 'redis',
    servers: servers.map((server) => shortened(server, REDIS_PORT)),
    ...(isQuorumPossible && quorum !== Math.floor(voters / 2) + 1 ? { quorum } : {}),
    down_after: durationText(downAfterMs),
    ...(rebootAfterMs === 10 * downAfterMs ? {} : { reboot_after: durationText(rebootAfterMs) }),
    ...(parallelSyncs === servers.length ? {} : { parallel_syncs: parallelSyncs }),
    ...(auth === null ? {} : { auth: auth.user === null ? { password: auth.password } : { ...auth } }),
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
