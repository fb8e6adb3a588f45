// Finds the Redis and Valkey servers of this host by their processes. A server overwrites its command line, so its
// configuration file is the one that it names in INFO, or else the one with its port.

import { existsSync, readdirSync, readlinkSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { whyUnreachable } from '../../../platform/endpoint/reachability.js';
import { readOrEmpty } from '../../../platform/files/optional-file.js';
import { unitOfProcess } from '../../../platform/processes/systemd-units.js';
import { parseInfo } from '../connection/info.js';
import { textOf } from '../connection/reply.js';
import { administer, loginsWith, type Call, type Target } from './admin.js';
import { readRedisConf, type RedisConf } from './redis-conf.js';
import { localTarget } from './tls.js';

/** A server whose configuration file is unknown has a null `conf`. */
export interface Instance {
  readonly port: number;
  readonly conf: RedisConf | null;
}

/** Where the packages of Debian and Red Hat put the file. Its server may be in a container, where no process is seen. */
const USUAL_FILES = ['/etc/redis/redis.conf', '/etc/valkey/valkey.conf', '/etc/redis.conf'];

/** In the order of their ports. Without `files`, all. */
export async function findInstances(files: readonly string[] | null): Promise<readonly Instance[]> {
  const processes = files === null ? serverProcesses() : [];
  const given = (files ?? USUAL_FILES).filter((file) => existsSync(file)).map(readRedisConf);
  // A server whose password is not in a usual file cannot tell that it has another, but its unit can.
  const isElsewhere = ({ file, address }: RedisConf) =>
    processes.some(({ pid, ports }) => {
      const confs = ports.includes(address.port) ? filesOfUnit(pid).filter((each) => each.endsWith('.conf')) : [];
      return confs.length > 0 && !confs.some((each) => isSameFile(each, file));
    });
  const named = await runningWith(given.filter((conf) => !isElsewhere(conf)));
  const unnamed = processes.filter(({ ports }) => !named.some(({ address }) => ports.includes(address.port)));
  const others = await Promise.all(unnamed.map(instanceOf));
  return [...named.map((conf) => ({ port: conf.address.port, conf })), ...others].toSorted((a, b) => a.port - b.port);
}

/** The files with which servers of this host may run. They are not read, and need not exist. */
export async function possibleFiles(): Promise<readonly string[]> {
  return [...USUAL_FILES, ...(await Promise.all(serverProcesses().map(possibleFilesOf))).flat()];
}

/** Several files may have the same port, but only one server can. */
async function runningWith(confs: readonly RedisConf[]): Promise<readonly RedisConf[]> {
  const found = confs.map(async (conf) => {
    if (conf.address.port === 0 || (await whyUnreachable(conf.address)) !== null) return [];
    const file = await fileOf(() => localTarget(conf), conf.password);
    const isForeign = file !== null && file !== conf.file && (confs.length > 1 || USUAL_FILES.includes(conf.file));
    return isForeign && existsSync(file) && !isSameFile(file, conf.file) ? [] : conf;
  });
  return (await Promise.all(found)).flat();
}

function isSameFile(a: string, b: string): boolean {
  return orElse(() => statSync(a).ino === statSync(b).ino, false);
}

async function fileOf(target: () => Target, password: string | null): Promise<string | null> {
  const read = async (call: Call) => parseInfo(textOf(await call('INFO', 'server'))).get('config_file') || null;
  const ask = async () => administer(target(), loginsWith([password]), read);
  return ask().catch(() => null);
}

interface ServerProcess {
  readonly pid: string;
  readonly uid: number;
  /** The TCP ports on which it listens in this network namespace. */
  readonly ports: readonly number[];
}

function serverProcesses(): readonly ServerProcess[] {
  // The fields are those of proc_net(5): the local address, the state 0A for listening, and the inode.
  const listening = ['tcp', 'tcp6'].flatMap((table) => [
    ...readOrEmpty(`/proc/self/net/${table}`).matchAll(/^ *\d+: \w+:(\w+) \S+ 0A(?: +\S+){5} +(\d+)/gm),
  ]);
  return entriesOf('/proc').flatMap((pid) => {
    const status = /^\d+$/.test(pid) ? readOrEmpty(`/proc/${pid}/status`) : '';
    if (!/^Name:\s+(?:redis|valkey)-server/.test(status) || /sentinel]/.test(readOrEmpty(`/proc/${pid}/cmdline`)))
      return [];
    const open = new Set(entriesOf(`/proc/${pid}/fd`).map((fd) => linkAt(`/proc/${pid}/fd/${fd}`)));
    const ports = listening.flatMap(([, port, inode]) => (open.has(`socket:[${inode}]`) ? Number(`0x${port}`) : []));
    return ports.length === 0 ? [] : { pid, uid: Number(/^Uid:\s+(\d+)/m.exec(status)?.[1]), ports };
  });
}

async function instanceOf(server: ServerProcess): Promise<Instance> {
  const confs = (await possibleFilesOf(server))
    .map(readRedisConf)
    .filter(({ address }) => server.ports.includes(address.port));
  const [conf = null] = await runningWith(confs);
  return { port: conf?.address.port ?? Math.min(...server.ports), conf };
}

/** Any user can start a process with that name, so a file counts only if it or its directory belongs to that user. */
async function possibleFilesOf({ pid, uid, ports }: ServerProcess): Promise<readonly string[]> {
  const host = /^\S+ ([\d.]+):\d/.exec(readOrEmpty(`/proc/${pid}/cmdline`))?.[1] ?? '127.0.0.1';
  const directories = ['/etc/redis', '/etc/valkey', linkAt(`/proc/${pid}/cwd`)];
  const nearby = directories.flatMap((each) => entriesOf(each).map((name) => join(each, name)));
  const told = await fileOf(() => ({ host, port: Math.min(...ports) }), null);
  const guessed = [...filesOfUnit(pid), ...nearby.filter((file) => file.endsWith('.conf'))];
  const isOwn = (file: string) => uid === 0 || [file, dirname(file)].some((path) => statSync(path).uid === uid);
  return [...new Set(told === null ? guessed : [told])].filter((file) =>
    orElse(() => statSync(file).isFile() && isOwn(file), false),
  );
}

/** The paths among the arguments with which systemd has started it, except for the program. */
function filesOfUnit(pid: string): readonly string[] {
  return (
    unitOfProcess(Number(pid))
      ?.command.slice(1)
      .filter((word) => word.startsWith('/')) ?? []
  );
}

/** A process may exit at any moment. */
function orElse<T>(read: () => T, otherwise: T): T {
  try {
    return read();
  } catch {
    return otherwise;
  }
}

function linkAt(path: string): string {
  return orElse(() => readlinkSync(path), '');
}

function entriesOf(directory: string): readonly string[] {
  return orElse(() => readdirSync(directory), []);
}
