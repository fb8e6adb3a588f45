// Checks a server before it is added to a replica set, because the initial sync erases its data without asking.

import { readFile } from 'node:fs/promises';
import * as z from 'zod/mini';
import { hostOf, type ServerId } from '../../../sentinel/index.js';
import { errorMessage } from '../../platform/errors.js';
import { DirectClient, ProbeFailure, type Access } from './client.js';
import { COMMAND_TIMEOUT_MS } from './steering.js';

const helloSchema = z.object({ setName: z.optional(z.string()), isreplicaset: z.optional(z.boolean()) });
/** `listDatabases` fails until the server is a member. These counts exclude MongoDB's own collections. */
const contentSchema = z.object({
  catalogStats: z.object({ collections: z.number(), timeseries: z.optional(z.number()) }),
});
const optionsSchema = z.object({
  parsed: z.object({ replication: z.object({ replSet: z.optional(z.string()), replSetName: z.optional(z.string()) }) }),
});

/** Rejects unless the server is known to be empty, and waits for the replica set of this name. */
export async function requireEmptyNewcomer(access: Access, server: ServerId, name: string): Promise<void> {
  // A new server has no users yet.
  const anonymous = { ...access, auth: null };
  const hello = await ask(anonymous, server, 'hello').catch((cause: unknown) => {
    throw new Error(`${server} cannot join: ${errorMessage(cause)}`, { cause });
  });
  const { setName, isreplicaset } = helloSchema.parse(hello);
  const restart = `start it with replication.replSetName ${name} and an empty dbPath`;
  if (setName !== undefined) throw new Error(`${server} belongs to another replica set, named ${setName}: ${restart}`);
  if (isreplicaset !== true) throw new Error(`${server} is a standalone server: ${restart}`);
  const found = (await inspect(anonymous, server)) ?? (await inspectWithKey(access, server));
  if (found === null) {
    const install = `install -o quorate -m 400 KEYFILE ${access.settings.key_file}`;
    throw new Error(
      `${server} may have data, which joining would erase. To let the monitor on its host check, copy the key file of the set there: ${install}. ${byHand(server)}`,
    );
  }
  if (found.hasData)
    throw new Error(`${server} has data, which joining would erase: back it up, and ${restart}. ${byHand(server)}`);
  if (found.name !== name) throw new Error(`${server} waits for the replica set ${found.name}: ${restart}`);
}

function byHand(server: ServerId): string {
  return `To add it regardless, first run rs.add('${server}') on the primary`;
}

/** Null if the server denies access. */
async function inspect(access: Access, server: ServerId) {
  try {
    const counts = contentSchema.safeParse(await ask(access, server, 'serverStatus')).data?.catalogStats;
    if (counts === undefined) throw new Error(`${server} is too old to report whether it has data. ${byHand(server)}`);
    const { replication } = optionsSchema.parse(await ask(access, server, 'getCmdLineOpts')).parsed;
    return {
      hasData: Object.values(counts).some(Boolean),
      name: replication.replSetName ?? replication.replSet?.split('/')[0],
    };
  } catch (error) {
    const fault = error instanceof ProbeFailure && error.result.kind === 'faulty' ? error.result.fault : null;
    if (fault === 'no-permission' || fault === 'wrong-password') return null;
    throw error;
  }
}

/** Logs in as the members do. That grants full control, so it is never offered to another host. */
async function inspectWithKey(access: Access, server: ServerId): ReturnType<typeof inspect> {
  if (hostOf(server) !== access.address) return null;
  const text = await readFile(access.settings.key_file, 'utf8').catch(() => '');
  // During a rotation the file is a YAML list of keys.
  const [password] = /[\w+/=]+/.exec(text.replace(/#.*|\s/g, '')) ?? [];
  if (password === undefined) return null;
  const settings = { ...access.settings, auth_source: 'local' };
  return inspect({ ...access, auth: { user: '__system', password }, settings }, server);
}

function ask(access: Access, server: ServerId, command: string): Promise<unknown> {
  const client = new DirectClient(server, access);
  return client.run({ [command]: 1 }, COMMAND_TIMEOUT_MS).finally(() => void client.close());
}
