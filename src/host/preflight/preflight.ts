import { splitAddress } from '../../platform/endpoint/host-port.js';
import type { GroupConfig } from '../../config/config.js';
import { inspectInterfaces, virtualAddressFindings } from './virtual-address-findings.js';
import type { Finding } from './finding.js';
import type { PlacedGroup, Preflight } from './placed-group.js';
import { failoverProgramFindings, hooksFindings, keepalivedFindings } from './program-findings.js';
import { rightsFindings } from './rights-findings.js';
import { serverFindings } from './server-findings.js';

/** The groups with a server on this host; it may get their virtual addresses. None if the file is for another host. */
export function groupsHere({ config, host }: Preflight): readonly PlacedGroup[] {
  if (!host.isOwnAddress(config.address)) return [];
  return config.groups
    .map((group, place): PlacedGroup => ({ group, path: ['groups', place] }))
    .filter(({ group }) => hasServer(group, config.address));
}

/** Problems of this host with the configuration, in the order of the file. */
export async function findingsOf(preflight: Preflight): Promise<readonly Finding[]> {
  const here = groupsHere(preflight);
  const placed = here.filter(({ group }) => group.virtualAddresses.length > 0);
  // Addresses that hooks move depend on the network's API, not on the interfaces here.
  const views = await inspectInterfaces(
    preflight,
    placed.filter(({ group }) => group.addressMode !== 'hooks'),
  );
  const findings: Finding[] = [];
  for (const each of here) {
    findings.push(...(await serverFindings(preflight, each)), ...failoverProgramFindings(preflight.host, each));
    if (!placed.includes(each)) continue;
    const found = await programFindings(preflight, each);
    const isOurs = each.group.addressMode !== 'hooks';
    findings.push(...found, ...(isOurs ? virtualAddressFindings(preflight, views, each) : []));
  }
  return findings;
}

async function programFindings(preflight: Preflight, placed: PlacedGroup): Promise<readonly Finding[]> {
  switch (placed.group.addressMode) {
    case 'hooks':
      return hooksFindings(preflight.host, placed);
    case 'keepalived':
      return keepalivedFindings(preflight.host, placed);
    case 'quorate':
      return rightsFindings(preflight, placed);
  }
}

function hasServer({ servers }: GroupConfig, address: string): boolean {
  return servers.some((server) => splitAddress(server).host === address);
}
