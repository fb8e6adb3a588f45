// The baseline of the address benchmark: two hosts with standalone keepalived, configured as in its manual. The first
// has the higher priority, and a third host observes.

import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { findProgram } from '../../local-hosts/programs.js';
import type { ProcessHandle } from '../../local-hosts/process-handle.js';
import { startOn } from '../../../test/kit/lab/hosts/lab-host.js';
import { claimLabDirectory, removeLab, removeLeftovers } from '../../../test/kit/lab/hosts/lifecycle.js';
import { createNetwork, type Network } from '../../../test/kit/lab/hosts/network.js';
import { TOOL_PATH } from '../../../test/kit/lab/hosts/system-tool.js';
import { VIRTUAL_ADDRESS } from '../../../test/kit/lab/watch/watch.js';

export interface KeepalivedSite {
  readonly network: Network;
  readonly dir: string;
  start(host: number): Promise<void>;
  process(host: number): ProcessHandle;
  close(): void;
}

/** Creates the hosts without starting keepalived. */
export function openKeepalivedSite(): KeepalivedSite {
  removeLeftovers();
  const dir = claimLabDirectory();
  const network = createNetwork(3);
  const running = new Map<number, ProcessHandle>();
  const start = async (host: number): Promise<void> => {
    const own = join(dir, `keepalived-${host}`);
    mkdirSync(own, { recursive: true });
    const [command, ...args] = keepalivedCommand(own, { host, address: VIRTUAL_ADDRESS });
    const launch = { name: `keepalived-${host}`, command, args, cwd: own, logFile: join(own, 'log') };
    running.set(host, await startOn(network, host, launch));
  };
  const process = (host: number): ProcessHandle => {
    const found = running.get(host);
    if (found === undefined) throw new Error(`keepalived is not running on host ${host}`);
    return found;
  };
  return { network, dir, start, process, close: () => removeLab(globalThis.process.pid) };
}

interface Instance {
  readonly host: number;
  readonly address: string;
  /** The body of a `vrrp_script`. */
  readonly track?: string;
}

/** Writes keepalived.conf into the directory, and returns the command that runs it. */
export function keepalivedCommand(dir: string, instance: Instance): readonly [string, ...string[]] {
  const file = join(dir, 'keepalived.conf');
  writeFileSync(file, configOf(instance));
  const pids = ['-p', join(dir, 'pid'), '-r', join(dir, 'vrrp-pid')];
  return [findProgram({ name: 'keepalived', path: TOOL_PATH }), '-n', '-l', '-P', '-f', file, ...pids];
}

function configOf({ host, address, track }: Instance): string {
  return `global_defs {
  router_id host${host}
}
${track === undefined ? '' : `vrrp_script check {\n  ${track}\n}`}
vrrp_instance address {
  state ${host === 1 ? 'MASTER' : 'BACKUP'}
  interface eth0
  virtual_router_id 51
  priority ${host === 1 ? 101 : 100}
  advert_int 1
  authentication {
    auth_type PASS
    auth_pass quorate
  }
  virtual_ipaddress {
    ${address}/32 dev eth0
  }
  ${track === undefined ? '' : 'track_script {\n    check\n  }'}
}
`;
}
