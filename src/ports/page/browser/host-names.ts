// The names of the hosts, for the components that show addresses.

import { createContext } from 'preact';
import { useContext } from 'preact/hooks';
import type { StatusHost } from '../../../api/status.js';

export const HostsContext = createContext<readonly StatusHost[]>([]);

/** Returns a function that names a host. Anything else, such as a server with its port, stays as it is. */
export function useHostNames(): (address: string) => string {
  const hosts = useContext(HostsContext);
  return (address) => hosts.find(({ host }) => host === address)?.name ?? address;
}
