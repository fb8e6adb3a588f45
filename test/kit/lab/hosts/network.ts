// The lab's network: hosts behind one bridge, each in its own namespace.

import { cutScript, type Direction } from './cut.js';
import { namespaceName } from './lifecycle.js';
import { runTool } from './system-tool.js';

export interface Network {
  /** Hosts are numbered from 1. */
  address(host: number): string;
  /** The name of the host's network namespace. */
  name(host: number): string;
  /** The arguments to `ip` that run a command on the host. */
  inside(host: number): readonly string[];
  /** Drops all packets in these directions, replacing any earlier partition. */
  cut(directions: readonly Direction[]): void;
  setLink(host: number, state: 'up' | 'down'): void;
}

/** The caller removes the namespaces with `removeLab`. */
export function createNetwork(hosts: number, addressOf = labAddress): Network {
  const bridge = namespaceName('switch');
  runTool('ip', ['netns', 'add', bridge]);
  runTool('ip', ['-n', bridge, '-batch', '-'], 'link add br0 type bridge\nlink set br0 up\n');
  for (let host = 1; host <= hosts; host++) connect(host, bridge, addressOf(host));
  return {
    address: addressOf,
    name: namespaceName,
    inside: (host) => ['netns', 'exec', namespaceName(host)],
    cut: (directions) => void runTool('ip', ['netns', 'exec', bridge, 'nft', '-f', '-'], cutScript(directions)),
    setLink: (host, state) => {
      const lines = [`link set eth0 ${state}`, ...(state === 'up' ? [addAddress6(host)] : [])];
      runTool('ip', ['-n', namespaceName(host), '-batch', '-'], `${lines.join('\n')}\n`);
    },
  };
}

function connect(host: number, bridge: string, address: string): void {
  const name = namespaceName(host);
  runTool('ip', ['netns', 'add', name]);
  const inHost = [
    'link set lo up',
    `link add eth0 type veth peer name h${host} netns ${bridge}`,
    `addr add ${address}/24 dev eth0`,
    'link set eth0 up',
    addAddress6(host),
  ];
  runTool('ip', ['-n', name, '-batch', '-'], `${inHost.join('\n')}\n`);
  runTool('ip', ['-n', bridge, '-batch', '-'], `link set h${host} master br0\nlink set h${host} up\n`);
  // The default of this setting differs from system to system.
  runTool('ip', ['netns', 'exec', name, 'sh', '-c', 'echo 0 > /proc/sys/net/ipv4/ip_forward']);
}

/** An interface that goes down loses its IPv6 addresses. */
function addAddress6(host: number): string {
  return `addr replace fd77::${host}/64 dev eth0 nodad`;
}

function labAddress(host: number): string {
  return `10.77.0.${host}`;
}
