// Gives the lab's hosts names. They use the system's resolver with its default timeouts, and a DNS server on the client
// host. `ip netns exec` mounts the files in /etc/netns/NAME over those in /etc.

import { mkdirSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { waitFor } from '../../wait-for.js';
import { startScript } from './lab-host.js';
import { NAMESPACE_FILES } from './lifecycle.js';
import type { Zone } from './name-server.js';
import type { Network } from './network.js';
import { runTool } from './system-tool.js';

const CLIENT_HOST = 4;
const HOSTS = [1, 2, 3];
const LOCALHOST = '127.0.0.1 localhost\n';

/** Lines for redis.conf that undo the lab's fixed addresses. */
export const STOCK_NETWORKING = ['bind * -::*', 'bind-source-addr ""', 'replica-announce-ip ""'];

export function hostName(host: number): string {
  return `db${host}.lab.test`;
}

export class Names {
  #zone: Zone = { isSilent: false, addresses: {} };
  #place: { readonly network: Network; readonly zoneFile: string } | null = null;

  /** Starts the DNS server. The result is the same network, but its `address` returns names. */
  readonly open = async (network: Network, dir: string): Promise<Network> => {
    const zoneFile = join(dir, 'zone.json');
    this.#place = { network, zoneFile };
    for (const host of [...HOSTS, CLIENT_HOST]) {
      this.#writeEtc(host, 'resolv.conf', `nameserver ${network.address(CLIENT_HOST)}\n`);
      // The first host has the entry that Debian's installer writes.
      this.#writeEtc(host, 'hosts', `${LOCALHOST}${host === 1 ? `127.0.1.1 ${hostName(1)}\n` : ''}`);
    }
    for (const host of HOSTS) this.publish(host, network.address(host));
    const script = { script: 'hosts/name-server.ts', name: 'dns', argument: { zoneFile } };
    const server = await startScript({ ...script, host: CLIENT_HOST, dir, network });
    await waitFor('the DNS server', () => server.logTail().includes('listening'));
    return { ...network, address: hostName };
  };

  /** Null removes the name from DNS. Clients use /etc/hosts, so that they still work while DNS does not. */
  publish(host: number, address: string | null): void {
    const others = Object.entries(this.#zone.addresses).filter(([name]) => name !== hostName(host));
    const entries = address === null ? others : [...others, [hostName(host), address] as const];
    this.#setZone({ addresses: Object.fromEntries(entries) });
    if (address !== null)
      this.#writeEtc(CLIENT_HOST, 'hosts', LOCALHOST + entries.map(([name, ip]) => `${ip} ${name}\n`).join(''));
  }

  /** A silent server makes each lookup wait for its timeout. */
  setSilent(isSilent: boolean): void {
    this.#setZone({ isSilent });
  }

  /** Runs `ip` commands, one per line, on a host. */
  ip(host: number, ...lines: readonly string[]): void {
    runTool('ip', ['-n', this.#place?.network.name(host) ?? '', '-batch', '-'], `${lines.join('\n')}\n`);
  }

  /** Gives a host another IPv4 address. Its name still resolves to the old one. */
  renumber(host: number, address: string): void {
    this.ip(host, 'addr flush dev eth0 to 10.77.0.0/24', `addr add ${address}/24 dev eth0`);
  }

  #setZone(change: Partial<Zone>): void {
    const file = this.#place?.zoneFile ?? '';
    this.#zone = { ...this.#zone, ...change };
    writeFileSync(`${file}.new`, JSON.stringify(this.#zone));
    renameSync(`${file}.new`, file);
  }

  /** In place, because running programs have the file mounted. */
  #writeEtc(host: number, name: string, text: string): void {
    const directory = join(NAMESPACE_FILES, this.#place?.network.name(host) ?? '');
    mkdirSync(directory, { recursive: true });
    writeFileSync(join(directory, name), text);
  }
}
