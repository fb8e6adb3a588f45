// A PostgreSQL master on the first host of a fleet and its standby on the second, as the group `orders`.

import { join } from 'node:path';
import { expect } from 'chai';
import { systemTimers as timers } from '../../../src/platform/timers.js';
import { findPostgres, PostgresHost, POSTGRES_PORT } from '../../../tools/local-hosts/postgres/postgres-host.js';
import { writeRows } from '../../../tools/local-hosts/postgres/row-writer.js';
import type { ProcessHandle } from '../../../tools/local-hosts/process-handle.js';
import { ROOT } from '../../../tools/root.js';
import { waitFor } from '../wait-for.js';
import type { Fleet } from './fleet.js';

export class PostgresPair {
  readonly hosts: readonly [master: PostgresHost, standby: PostgresHost];
  readonly agents: ProcessHandle[] = [];
  readonly #fleet: Fleet;

  /** `lines` are for postgresql.conf. */
  constructor(fleet: Fleet, lines: readonly string[] = []) {
    const binDir = findPostgres();
    const on = (n: number) =>
      new PostgresHost({ dir: fleet.home(n), binDir, lines: [`listen_addresses = '${fleet.address(n)}'`, ...lines] });
    this.#fleet = fleet;
    this.hosts = [on(1), on(2)];
  }

  /** Starts the monitors and the agents, once the master has its database. */
  async supervise(keysOf: (host: PostgresHost) => object): Promise<void> {
    const fleet = this.#fleet;
    const servers = fleet.addresses.slice(0, 2);
    await fleet.startMonitors((n) => [{ ...keysOf(this.hosts[n === 2 ? 1 : 0]), name: 'orders', servers }]);
    const agent = join(ROOT, 'bin/quorate-postgres');
    for (const n of [1, 2]) this.agents.push(await fleet.start(n, 'agent', [agent, '--config', fleet.configFile(n)]));
    await fleet.settle('orders', 90_000);
  }

  /** Writes to the first host before, during and after the task. */
  async expectNoFailedWrite(task: () => Promise<unknown>): Promise<void> {
    const outcomes: string[] = [];
    const control = new AbortController();
    const servers = [{ host: this.#fleet.address(1), port: POSTGRES_PORT }];
    const plan = { servers, key: `writer-${Date.now()}`, everyMs: 20, timeoutMs: null, isHostile: false, timers };
    const writing = writeRows({ ...plan, onRow: ({ outcome }) => outcomes.push(outcome) }, control.signal);
    try {
      await waitFor('a first write', () => outcomes.length > 0);
      await task();
      const count = outcomes.length;
      await waitFor('more writes', () => outcomes.length > count + 10);
    } finally {
      control.abort();
      await writing;
    }
    expect(new Set(outcomes)).to.deep.equal(new Set(['acknowledged']));
  }

  /** Closes the fleet, too. */
  async close(): Promise<void> {
    await this.#fleet.stop();
    for (const host of this.hosts) host.signal('SIGQUIT');
    await waitFor('the exit of the servers', () => this.hosts.every((host) => host.pids().length === 0));
    await this.#fleet.close();
  }
}
