// `ts setup HOST...`: decides whether this host creates the cluster or joins it. Only the first host of the list may create
// one, and only after every other has said that it has none. Silence proves nothing: a member's monitor may be stopped.

import { once } from 'node:events';
import { createServer } from 'node:http';
import { hostname } from 'node:os';
import { MAX_MEMBERS } from '../../../../sentinel/index.js';
import { HTTP_PORT, isHostName, parseAddress, splitAddress } from '../../../platform/endpoint/host-port.js';
import { isOwnAddress, isOwnHost, ownInterfaces } from '../../../platform/endpoint/own-address.js';
import { resolveHost } from '../../../platform/endpoint/resolve-host.js';
import { AppError } from '../../../platform/errors.js';
import { retry } from '../../client/retry.js';
import type { Host } from './host.js';
import { Inviter } from './inviter.js';
import type { Run } from './member.js';
import { requireFree, requireOwn } from './network.js';
import { lookAt, sightingText, type Sighting } from './other-hosts.js';
import { NEW_TOKEN_HINT, type Token } from './token.js';

export interface ListOptions {
  readonly address: string | undefined;
  readonly hosts: string | undefined;
  readonly assumeNew: boolean | undefined;
  readonly dryRun?: boolean | undefined;
}

export interface HostList {
  /** In the operator's order. */
  readonly hosts: readonly string[];
  readonly self: string;
  readonly token: Token;
}

const POLL_MS = 500;

/** @throws AppError E_USAGE or E_HOST_NAME */
export async function readList(
  host: Host,
  options: ListOptions,
  given: readonly string[],
  token: Token | null,
): Promise<HostList> {
  const hosts = given.flatMap((each) => each.split(',')).map(readHost);
  if (new Set(hosts).size < hosts.length || hosts.length > MAX_MEMBERS)
    throw new AppError('E_USAGE', `list at most ${MAX_MEMBERS} hosts, and each of them once`);
  if (options.hosts !== undefined) throw new AppError('E_USAGE', '--hosts cannot be used with a list of hosts');
  if (token === null) {
    throw new AppError('E_USAGE', 'a list of hosts needs --token-file, with the same token on every host', {
      hint: NEW_TOKEN_HINT,
    });
  }
  const known = host.own?.config.address ?? (options.address && (await requireOwn(options.address)));
  const isOwn = await Promise.all(hosts.map(async (each) => (known ? each === known : isThisHost(each))));
  const [self, second] = hosts.filter((_, index) => isOwn[index]);
  if (self !== undefined && second === undefined) return { hosts, self, token };
  const problem =
    self === undefined
      ? `this host${known ? `, ${known},` : ''} is not in the list`
      : `both ${self} and ${second} are this host`;
  throw new AppError('E_USAGE', problem, {
    hint: 'Nothing was changed. List each host by the address at which the others reach it, or add --address.',
  });
}

function readHost(text: string): string {
  const { host, port } = parseAddress(text);
  if (port === null) return host;
  throw new AppError('E_USAGE', `list ${host} without a port`);
}

async function isThisHost(host: string): Promise<boolean> {
  if (isOwnHost(host, hostname(), ownInterfaces())) return true;
  const address = isHostName(host) ? await resolveHost(host) : null;
  return address !== null && isOwnAddress(address, ownInterfaces());
}

/** @throws AppError E_SETUP if one of them belongs to another cluster than this host */
export function lookAtOthers(run: Run, { hosts, self }: HostList): Promise<readonly Sighting[]> {
  return lookAt(
    run,
    hosts.filter((host) => host !== self).map((host) => ({ host, port: HTTP_PORT })),
  );
}

/**
 * Waits until this host can join a cluster, or may create one. A dry run does not wait: it returns `later` if this host
 * would join once another has run the command.
 * @throws AppError E_NOT_READY at the timeout
 */
export async function awaitRole(run: Run, options: ListOptions, list: HostList): Promise<Inviter | 'create' | 'later'> {
  const { io, host, progress } = run;
  const attempt = async (): Promise<Inviter | 'create' | 'later'> => {
    const others = await lookAtOthers(run, list);
    const members = others.filter(({ kind }) => kind === 'monitor');
    const refusals: string[] = [];
    for (const { monitor } of members) {
      const inviter = new Inviter(io, monitor, list.token, list.self);
      const refusal = await refusalBy(inviter);
      if (refusal === null) return inviter;
      refusals.push(refusal);
    }
    const mayCreate = members.length === 0 && list.hosts[0] === list.self && (host.own?.config.peers.length ?? 0) === 0;
    const obstacle = mayCreate
      ? whyNotNew(others, list, options.assumeNew === true)
      : whyNotInvited(members, refusals, list);
    if (obstacle === null) return 'create';
    if (options.dryRun !== true) throw obstacle;
    progress.say(`Check: ${obstacle.message}`);
    return mayCreate ? 'create' : 'later';
  };
  const wait = () => retry(io, { codes: ['E_NOT_READY'], timeoutMs: progress.timeoutMs, everyMs: POLL_MS }, attempt);
  return host.own === null && options.dryRun !== true ? whileWaiting(list, wait) : wait();
}

/** Null if this host is invited. Throws AppError E_SETUP if no invitation could help. */
async function refusalBy(inviter: Inviter): Promise<string | null> {
  try {
    await inviter.offer();
    return null;
  } catch (error) {
    if (error instanceof AppError && error.code !== 'E_SETUP') return error.message;
    throw error;
  }
}

function whyNotNew(others: readonly Sighting[], { hosts }: HostList, assumesNew: boolean): AppError | null {
  const doubtful = others.filter((each) =>
    each.kind === 'waiting' ? each.hosts.join() !== hosts.join() : !(each.kind === 'refused' && assumesNew),
  );
  if (doubtful.length === 0) return null;
  const message = `another host may have a cluster already: ${doubtful.map(sightingText).join('; ')}`;
  return new AppError('E_NOT_READY', message, {
    hint: `Nothing was changed. Run the same command on all hosts at the same time, with TCP port ${HTTP_PORT} open between them. To set them up in turn, and only if none has a stopped monitor, add --assume-new.`,
  });
}

function whyNotInvited(members: readonly Sighting[], [refusal]: readonly string[], { hosts }: HostList): AppError {
  const first = members[0]?.monitor.host;
  const message =
    first === undefined
      ? `no host runs a monitor yet; ${hosts[0]} may create the cluster`
      : `${first} has a cluster, but has not invited this host with this token: ${refusal}`;
  return new AppError('E_NOT_READY', message, {
    hint: `Nothing was changed. Run the same command, with the same token, on ${first ?? hosts[0]}. Then repeat it here.`,
  });
}

/** Tells the other hosts that this one has no cluster, for as long as the task runs. */
async function whileWaiting<T>({ hosts, self }: HostList, task: () => Promise<T>): Promise<T> {
  const host = isHostName(self) ? '0.0.0.0' : self;
  await requireFree(host, [HTTP_PORT]);
  const server = createServer((_, response) => response.end(JSON.stringify({ waiting_for: hosts })));
  await once(server.listen({ host, port: HTTP_PORT }), 'listening');
  try {
    return await task();
  } finally {
    server.close().closeAllConnections();
    await once(server, 'close');
  }
}

/**
 * The listed hosts that this member should invite. Only the first running member does, so that no invitation is left over.
 * `members` are the monitors of the cluster.
 */
export function hostsToInvite(
  list: HostList,
  others: readonly Sighting[],
  members: readonly string[],
): readonly string[] {
  const joined = new Set(members.map((monitor) => splitAddress(monitor).host));
  const isRunning = ({ kind, monitor }: Sighting) => kind === 'monitor' && joined.has(monitor.host);
  const running = new Set([list.self, ...others.filter(isRunning).map(({ monitor }) => monitor.host)]);
  if (list.hosts.find((host) => running.has(host)) !== list.self) return [];
  // A member that is unreachable has not asked for anything.
  const isDown = ({ kind, monitor }: Sighting) => kind === 'unknown' && joined.has(monitor.host);
  return others.filter((each) => !isRunning(each) && !isDown(each)).map(({ monitor }) => monitor.host);
}
