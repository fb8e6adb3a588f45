// A pair of real HAProxy on the first two hosts of a fleet in network namespaces.

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ProcessHandle } from '../../../tools/local-hosts/process-handle.js';
import { findProgram } from '../../../tools/local-hosts/programs.js';
import { TOOL_PATH } from '../lab/hosts/system-tool.js';
import { AddressWatch } from '../lab/watch/watch.js';
import { waitFor } from '../wait-for.js';
import type { Fleet, GroupKeys } from './fleet.js';

export const PROXY_ADDRESS = '10.0.0.100';
export const PROXY_HOSTS = [1, 2] as const;

export const PROXY_GROUP: GroupKeys = {
  name: 'proxy',
  engine: 'service',
  servers: ['10.0.0.5:80', '10.0.0.6:80'],
  virtual_addresses: [{ address: `${PROXY_ADDRESS}/32`, interface: 'eth0' }],
};

const CLIENT_HOST = 4;

export class Proxies {
  readonly #fleet: Fleet;
  readonly #processes = new Map<number, ProcessHandle>();
  #version = 0;

  constructor(fleet: Fleet) {
    this.#fleet = fleet;
  }

  /** In master-worker mode, as Debian's unit does. */
  async start(n: number): Promise<void> {
    const haproxy = findProgram({ name: 'haproxy', path: TOOL_PATH });
    const command = [haproxy, '-W', '-db', '-p', 'haproxy.pid', '-f', 'haproxy.cfg'];
    await this.#configure(n, 200, async () => this.#processes.set(n, await this.#fleet.start(n, 'haproxy', command)));
  }

  /** Afterwards, the host responds to every request with this status. */
  reload(n: number, status = 200): Promise<void> {
    // HAProxy ignores the signal until its previous reload has ended.
    return this.#configure(n, status, null);
  }

  /** Signals the master process and its workers. */
  signal(n: number, signal: NodeJS.Signals): void {
    const handle = this.#processes.get(n);
    if (handle?.isAlive() === true) process.kill(-handle.pid(), signal);
  }

  /** What a client gets, such as `host 1, version 3`; empty if there is no response. */
  get(address = PROXY_ADDRESS): Promise<string> {
    return this.#fleet.curl(CLIENT_HOST, '-m3', `http://${address}/`);
  }

  /** The caller stops it. */
  watch(): Promise<AddressWatch> {
    const { network, dir } = this.#fleet;
    if (network === null) throw new Error('the proxies need network namespaces');
    return AddressWatch.start({
      network,
      dir,
      hosts: PROXY_HOSTS,
      clientHost: CLIENT_HOST,
      addresses: [PROXY_ADDRESS],
    });
  }

  async #configure(n: number, status: number, start: (() => Promise<unknown>) | null): Promise<void> {
    const text = `host ${n}, version ${(this.#version += 1)}`;
    const config = `global
  maxconn 100
frontend web
  mode http
  timeout client 10s
  bind :80
  http-request return status ${status} content-type text/plain string "${text}"
`;
    writeFileSync(join(this.#fleet.home(n), 'haproxy.cfg'), config);
    await start?.();
    const isServed = async (): Promise<boolean> => {
      if ((await this.get(this.#fleet.address(n))) === text) return true;
      if (start === null) this.#processes.get(n)?.kill('SIGUSR2');
      return false;
    };
    await waitFor(`HAProxy to serve ${text}`, isServed, 30_000);
  }
}
