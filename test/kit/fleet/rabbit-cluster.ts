// Three real RabbitMQ nodes with `pause_minority`, for a fleet in namespaces.

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { ProcessHandle } from '../../../tools/local-hosts/process-handle.js';
import { waitFor } from '../wait-for.js';
import { HOSTS, type Fleet, type GroupKeys } from './fleet.js';

export const RABBIT_LOGIN = { user: 'quorate', password: 'the secret of the fleet' };

export class RabbitCluster {
  readonly nodes = new Map<number, ProcessHandle>();
  readonly #fleet: Fleet;
  readonly #pathPrefix: string;

  constructor(fleet: Fleet, pathPrefix = '') {
    this.#fleet = fleet;
    this.#pathPrefix = pathPrefix;
  }

  async start(): Promise<void> {
    for (const n of HOSTS) {
      const home = this.#fleet.home(n);
      const lines = [
        'cluster_partition_handling = pause_minority',
        'cluster_name = exchange',
        'net_ticktime = 8',
        ...(this.#pathPrefix === '' ? [] : [`management.path_prefix = ${this.#pathPrefix}`]),
        'collect_statistics_interval = 1000',
        `default_user = ${RABBIT_LOGIN.user}`,
        `default_pass = ${RABBIT_LOGIN.password}`,
        'cluster_formation.peer_discovery_backend = classic_config',
        ...HOSTS.map((each) => `cluster_formation.classic_config.nodes.${each} = ${this.name(each)}`),
      ];
      writeFileSync(join(home, 'rabbitmq.conf'), `${lines.join('\n')}\n`);
      writeFileSync(join(home, 'plugins'), '[rabbitmq_management].\n');
      writeFileSync(join(home, '.erlang.cookie'), 'COOKIEOFTHEFLEET', { mode: 0o400 });
      await this.#fleet.start(n, 'epmd', ['epmd']);
      this.nodes.set(
        n,
        await this.#fleet.start(n, 'rabbitmq', [...this.environment(n), '/usr/lib/rabbitmq/bin/rabbitmq-server']),
      );
      await waitFor(`node ${n}`, async () => (await this.api(n, 'GET', 'whoami')).includes('quorate'), 120_000);
    }
  }

  /** The keys of a group that watches this cluster. */
  group(): GroupKeys {
    return { name: 'broker', engine: 'rabbitmq', servers: this.#fleet.addresses, auth: RABBIT_LOGIN };
  }

  name(n: number): string {
    return `rabbit@${this.#fleet.address(n)}`;
  }

  async ctl(n: number, ...words: readonly string[]): Promise<string> {
    return (await this.#fleet.exec(n, [...this.environment(n), '/usr/lib/rabbitmq/bin/rabbitmqctl', ...words])).said;
  }

  /** Calls a node's management API. */
  async api(n: number, method: string, path: string, body?: object): Promise<string> {
    const login = ['-u', `${RABBIT_LOGIN.user}:${RABBIT_LOGIN.password}`];
    const data = body === undefined ? [] : ['-H', 'content-type: application/json', '-d', JSON.stringify(body)];
    const url = `http://${this.#fleet.address(n)}:15672${this.#pathPrefix}/api/${path}`;
    return await this.#fleet.curl(n, '-m20', '-X', method, ...login, ...data, url);
  }

  /** Declares a queue whose leader is on node `n`. */
  async declare(n: number, name: string, type: 'quorum' | 'classic' | 'stream'): Promise<void> {
    await this.api(n, 'PUT', `queues/%2F/${name}`, { durable: true, arguments: { 'x-queue-type': type } });
  }

  /** The argument prefix for the programs of a node. */
  environment(n: number): readonly string[] {
    const home = this.#fleet.home(n);
    return [
      'env',
      `HOME=${home}`,
      `RABBITMQ_NODENAME=${this.name(n)}`,
      'RABBITMQ_USE_LONGNAME=true',
      `RABBITMQ_MNESIA_BASE=${home}/rabbitmq`,
      'RABBITMQ_LOGS=-',
      `RABBITMQ_CONFIG_FILE=${home}/rabbitmq.conf`,
      `RABBITMQ_ENABLED_PLUGINS_FILE=${home}/plugins`,
      'RABBITMQ_CONF_ENV_FILE=/dev/null',
      'RUNNING_UNDER_SYSTEMD=true',
    ];
  }
}
