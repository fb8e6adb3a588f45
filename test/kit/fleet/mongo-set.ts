// A MongoDB replica set for a fleet, of real servers or of stand-ins.

import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { MongoClient, type Document } from 'mongodb';
import type { ProcessHandle } from '../../../tools/local-hosts/process-handle.js';
import { ROOT } from '../../../tools/root.js';
import { waitFor } from '../wait-for.js';
import { HOSTS, type Fleet } from './fleet.js';
import { MongoStandIn } from './mongo-stand-in.js';

/** A replica set `rs0` with a member on each host. */
export interface MongoSet {
  /** Does nothing if the member is running. */
  start(n: number): Promise<void>;
  kill(n: number): Promise<void> | void;
}

/** Only for a fleet on loopback. */
export async function startStandIn(fleet: Fleet): Promise<MongoStandIn> {
  const set = new MongoStandIn(fleet.addresses);
  for (const n of HOSTS) await set.start(n);
  return set;
}

export interface MongoSetOptions {
  readonly args?: readonly string[];
  /** Extra fields for each member in the replica set configuration. */
  readonly members?: readonly Document[];
}

/** Host 1 is the initial primary. */
export async function startMongods(fleet: Fleet, program: string, more: MongoSetOptions = {}): Promise<MongoSet> {
  const servers = new Map<number, ProcessHandle>();
  for (const n of HOSTS) {
    const dir = join(fleet.home(n), 'mongo');
    mkdirSync(dir);
    const options = [
      '--replSet',
      'rs0',
      '--bind_ip',
      fleet.address(n),
      '--dbpath',
      dir,
      '--nounixsocket',
      '--oplogSize',
      '50',
      '--setParameter',
      'periodicNoopIntervalSecs=1',
      ...(more.args ?? []),
    ];
    servers.set(n, await fleet.start(n, 'mongod', [program, ...options, '--wiredTigerCacheSizeGB', '0.25']));
  }
  const members = fleet.addresses.map((host, _id) => ({ _id, host: `${host}:27017`, ...more.members?.[_id] }));
  const config = { _id: 'rs0', members, settings: { electionTimeoutMillis: 3000, heartbeatIntervalMillis: 500 } };
  const script = `const { MongoClient } = require(process.argv[1]), client = new MongoClient('mongodb://${fleet.address(1)}/?directConnection=true');
    client.db('admin').command({ replSetInitiate: ${JSON.stringify(config)} }).finally(() => client.close())`;
  const driver = join(ROOT, 'node_modules/mongodb');
  await waitFor(
    'the replica set',
    async () => (await fleet.exec(1, [process.execPath, '-e', script, driver])).code === 0,
    60_000,
  );
  return {
    start: async (n) => await servers.get(n)?.restart(),
    kill: async (n) => void (servers.get(n)?.kill('SIGKILL'), await servers.get(n)?.ended()),
  };
}

/** Sends a command to the member at a loopback address. */
export async function askMongo(address: string, command: Document, login = ''): Promise<Document> {
  const client = new MongoClient(`mongodb://${login}${address}`, { directConnection: true });
  return await client
    .db('admin')
    .command(command)
    .finally(() => void client.close());
}
