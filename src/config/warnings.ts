// Warnings about settings that are valid but rarely intended.

import { hostOf, type MonitorId, type ServerId } from '../../sentinel/index.js';
import { isLoopback, splitAddress } from '../platform/endpoint/host-port.js';
import type { GroupConfig, MonitorConfig } from './config.js';

export function warningsAbout(config: Omit<MonitorConfig, 'warnings'>): string[] {
  const led = config.groups.filter(({ isWatched }) => !isWatched);
  const isFixed = led.length > 0 && led.every(({ hasFixedMaster }) => hasFixedMaster === true);
  const warnings = isFixed && config.peers.length === 1 ? [] : voterWarnings(1 + config.peers.length);
  const hasRemotePeers = config.peers.some((peer) => !isLoopback(splitAddress(peer).host));
  if (config.secrets.length === 0 && hasRemotePeers) {
    warnings.push('monitor.without_secret: anyone who can reach resp_port can replace all data on the servers');
  }
  if (isLoopback(config.address) && hasRemotePeers) {
    warnings.push(`monitor.address ${config.address} is a loopback address: peers on other hosts cannot reach it`);
  }
  for (const group of config.groups) {
    const { name, servers, tls, addressHooks, addressMode, virtualAddresses } = group;
    if (addressHooks !== null && (addressMode !== 'hooks' || virtualAddresses.length === 0)) {
      warnings.push(`group ${name}: address_hooks are never run without virtual_addresses and address_mode: hooks`);
    }
    if (group.keepalived !== null && (addressMode !== 'keepalived' || virtualAddresses.length === 0)) {
      warnings.push(`group ${name}: keepalived does nothing without virtual_addresses and address_mode: keepalived`);
    }
    if (servers.length === 1) warnings.push(`group ${name} has one server: there is nothing to fail over to`);
    warnings.push(...unmonitoredServers(group), ...fixedMasterWarnings(group));
    if (tls?.isVerified === false) warnings.push(`group ${name}: tls.verify is off, so any server is accepted`);
  }
  return warnings;
}

/** Servers that no monitor can promote. */
function unmonitoredServers({ name, servers, voters, actsFrom, isWatched }: GroupConfig): string[] {
  if (isWatched) return [];
  const countBeside = (ids: readonly (MonitorId | ServerId)[], server: ServerId): number =>
    ids.filter((id) => hostOf(id) === hostOf(server)).length;
  const loss = actsFrom === 'own-host' ? 'become master or follow a new master' : 'become master';
  return servers.flatMap((server) => {
    const problem = `group ${name}: ${server} cannot ${loss}`;
    if (countBeside(servers, server) > 1)
      return `${problem} while another server of the group has the same address; give each server its own host`;
    if (countBeside(voters, server) === 1) return [];
    return `${problem} without exactly one monitor on its host; run one there, and list it in monitor.peers`;
  });
}

function fixedMasterWarnings({ name, hasFixedMaster, voters, minHealthyReplicas }: GroupConfig): string[] {
  if (hasFixedMaster !== true) return [];
  if (voters.length > 2) return [`group ${name}: fixed_master has no effect with more than two hosts`];
  if ((minHealthyReplicas ?? 0) === 0) return [];
  return [`group ${name}: with min_healthy_replicas above 0, the fixed master refuses writes when it is alone`];
}

function voterWarnings(voters: number): string[] {
  const text = `${voters} ${voters === 1 ? 'monitor votes' : 'monitors vote'}`;
  if (voters < 3) return [`${text}: no monitor failure is tolerated; use at least three`];
  if (voters % 2 === 1) return [];
  return [`${text}: this tolerates no more failures than ${voters - 1}; add an arbiter, or remove a monitor`];
}
