// The traffic that the hosts of a cluster must accept from each other, as a sentence and as firewall commands.

import { lookup } from 'node:dns/promises';
import { isIP } from 'node:net';
import type { CheckDocument } from '../../../api/check.js';
import { splitAddress } from '../../../platform/endpoint/host-port.js';
import { AppError } from '../../../platform/errors.js';

export interface FirewallNeeds {
  /** Those with a monitor or a server. */
  readonly hosts: readonly string[];
  readonly tcp_ports: readonly number[];
  /** Whether keepalived runs between them. */
  readonly has_vrrp: boolean;
}

/** Includes the monitors that did not respond: a firewall may be the reason. */
export function firewallNeeds(documents: readonly CheckDocument[], httpPorts: readonly number[]): FirewallNeeds {
  const members = documents
    .flatMap(({ monitor, links, servers }) => [
      monitor,
      ...links.map((link) => link.monitor),
      ...servers.map(({ server }) => server),
    ])
    .map((member) => splitAddress(member));
  return {
    hosts: [...new Set(members.map(({ host }) => host))].toSorted(),
    tcp_ports: [
      ...new Set([...members.map(({ port }) => port), ...httpPorts, ...documents.flatMap((each) => each.other_ports)]),
    ].toSorted((a, b) => a - b),
    has_vrrp: documents.some(({ settings }) => settings['address_mode'] === 'keepalived'),
  };
}

export function firewallSummary({ hosts, tcp_ports: ports, has_vrrp: hasVrrp }: FirewallNeeds): string {
  const traffic = `TCP ports ${ports.join(', ')}${hasVrrp ? ', and VRRP,' : ''}`;
  return `Firewall: allow ${traffic} from ${hosts.join(', ')}.\nFor the rules, add --firewall nftables, ufw or firewalld.\n`;
}

/** The addresses of one family, of which there is at least one. */
interface Sources extends Omit<FirewallNeeds, 'hosts'> {
  readonly family: 4 | 6;
  readonly addresses: readonly string[];
}

const VRRP = 112;

const FIREWALLS: Readonly<Record<string, { rules(sources: Sources): readonly string[]; last: readonly string[] }>> = {
  nftables: {
    rules: ({ family, addresses, tcp_ports, has_vrrp }) =>
      [`tcp dport { ${tcp_ports.join(', ')} }`, ...(has_vrrp ? [`meta l4proto ${VRRP}`] : [])].map(
        (match) =>
          `nft 'insert rule inet filter input ${family === 4 ? 'ip' : 'ip6'} saddr { ${addresses.join(', ')} } ${match} accept'`,
      ),
    last: ['# To keep the rules after a reboot, add them to the input chain in /etc/nftables.conf.'],
  },
  ufw: {
    rules: ({ addresses, tcp_ports, has_vrrp }) =>
      addresses.flatMap((address) => [
        ...tcp_ports.map((port) => `ufw allow from ${address} to any port ${port} proto tcp`),
        // Older versions of ufw cannot name VRRP.
        ...(has_vrrp ? [`ufw allow from ${address}  # all traffic, for VRRP`] : []),
      ]),
    last: [],
  },
  firewalld: {
    rules: ({ family, addresses, tcp_ports, has_vrrp }) =>
      addresses.flatMap((address) =>
        [
          ...tcp_ports.map((port) => `port port=${port} protocol=tcp`),
          ...(has_vrrp ? [`protocol value=${VRRP}`] : []),
        ].map(
          (match) =>
            `firewall-cmd --permanent --add-rich-rule='rule family=ipv${family} source address=${address} ${match} accept'`,
        ),
      ),
    last: ['firewall-cmd --reload'],
  },
};

/** Returns a function that makes the shell commands for this firewall. Throws E_USAGE if it is unknown. */
export function firewallScript(name: string): (needs: FirewallNeeds) => Promise<string> {
  const firewall = Object.hasOwn(FIREWALLS, name) ? FIREWALLS[name] : undefined;
  if (firewall === undefined)
    throw new AppError('E_USAGE', `unknown firewall "${name}"`, { hint: `Use ${Object.keys(FIREWALLS).join(', ')}.` });
  return async (needs) => {
    const all = [...new Set((await Promise.all(needs.hosts.map(addressesOf))).flat())];
    const rules = ([4, 6] as const).flatMap((family) => {
      const addresses = all.filter((address) => isIP(address) === family);
      return addresses.length === 0 ? [] : firewall.rules({ ...needs, family, addresses });
    });
    const head = '# Run as root on every host. Your clients need rules of their own.';
    return `${[head, ...rules, ...firewall.last].join('\n')}\n`;
  };
}

async function addressesOf(host: string): Promise<readonly string[]> {
  const found = await lookup(host, { all: true }).catch((cause: unknown) => {
    const hint = `Firewall rules need addresses. Test with: getent ahosts ${host}`;
    throw new AppError('E_HOST_NAME', `the name ${host} does not resolve`, { cause, hint });
  });
  return found.map(({ address }) => address);
}
