import { splitAddress } from './host-port.js';

/**
 * How the servers of a group are named to people: by the host alone if each has its own host, otherwise as `host:port`.
 */
export function shownAddresses(servers: readonly string[]): (server: string) => string {
  const hosts = servers.map((server) => splitAddress(server).host);
  const isUnique = new Set(hosts).size === hosts.length;
  return isUnique ? (server) => splitAddress(server).host : (server) => server;
}
