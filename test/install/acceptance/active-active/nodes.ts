// The services of the active-active profile on stock hosts, and clients that use them with logins and TLS.

import { cpSync, realpathSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import type { Document } from 'mongodb';
import { ROOT } from '../../../../tools/root.js';
import { runCommand } from '../../../kit/run-command.js';
import type { DebianHost } from '../../debian-host.js';
import { InstallSite } from '../../site.js';

export const CURL = 'curl -fsS -m 30 --cacert /mnt/ca.crt';

/** Four hosts. Their shared volume has MongoDB, the application, a CA and the key of both clusters. */
export async function openSite(mongod: string): Promise<InstallSite> {
  const site = await InstallSite.open(['nftables'], {
    hosts: 4,
    installed: ['rabbitmq-server', 'nginx-light', 'haproxy', 'curl', 'openssl', 'polkitd', 'python3-pika', 'nftables'],
    masked: ['rabbitmq-server.service', 'nginx.service', 'haproxy.service'],
  });
  const host = site.host('10.0.0.5');
  const volume = join(host.files(), 'mnt');
  for (const file of ['core.py', 'prepare-node.sh']) cpSync(join(import.meta.dirname, file), join(volume, file));
  cpSync(mongod, join(volume, 'mongodb/bin/mongod'));
  const libraries = (await runCommand('ldd', [mongod])).split(/\s/).filter((word) => word.startsWith(dirname(mongod)));
  for (const file of libraries) cpSync(realpathSync(file), join(volume, 'mongodb/lib', basename(file)));
  await host.run(`cd /mnt
    openssl rand -hex 20 | tr -d '\\n' > cluster-key
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 365 -subj /CN=ca -keyout ca.key -out ca.crt`);
  return site;
}

const MONGO_CLIENT = `const [driver, url, tlsCAFile, database, command] = process.argv.slice(1);
const client = new (require(driver).MongoClient)(url, { tls: true, tlsCAFile, directConnection: true });
client.db(database).command(JSON.parse(command)).then((reply) => console.log(JSON.stringify(reply))).finally(() => client.close());`;

/** Sends a command to the host's own member. conda-forge's MongoDB has no shell. */
export async function mongo(
  host: DebianHost,
  command: Document,
  { database = 'admin', login = 'root:root-password@' } = {},
): Promise<Document> {
  const node = [`--net=${dirname(host.files())}/ns/net`, process.execPath, '-e', MONGO_CLIENT];
  const target = [`mongodb://${login}127.0.0.1`, join(host.files(), 'mnt/ca.crt'), database];
  const args = [...node, join(ROOT, 'node_modules/mongodb'), ...target, JSON.stringify(command)];
  return JSON.parse(await runCommand('nsenter', args, 90_000));
}

/** A shell line that calls the management API of the host's own node. */
export function broker(method: string, path: string, body?: object): string {
  const data = body === undefined ? '' : `--json '${JSON.stringify(body)}'`;
  return `${CURL} -u app:app-password -X ${method} ${data} 'https://127.0.0.1:15671/api/${path}'`;
}

/** A shell line that succeeds once the broker has confirmed the message. */
export function publish(queue: string, payload: string): string {
  const message = { routing_key: queue, payload, payload_encoding: 'string', properties: { delivery_mode: 2 } };
  return `${broker('POST', 'exchanges/%2F/amq.default/publish', message)} | grep true`;
}
