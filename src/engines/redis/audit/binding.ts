// Keeps the local Redis server listening where its clients connect: at its host's address, which may come up after the
// server or change, and at the virtual addresses. Redis can bind only an address that the host has, or all.

import { checkServerIdentity, type PeerCertificate } from 'node:tls';
import type { ProbeResult, ServerId } from '../../../../sentinel/index.js';
import { isHostName } from '../../../platform/endpoint/host-port.js';
import type { Log } from '../../../platform/log.js';
import type { RedisLink } from '../connection/link.js';
import { settingOf } from '../connection/reply.js';
import { hasWildcardFor, withAddresses, withWildcardsFor } from '../session/bind.js';
import { createSession, type RedisPeer, type SessionOptions } from '../session/session.js';
import type { Finding } from './finding.js';
import { readUsers } from './likeness.js';

export interface BindingOptions {
  readonly server: ServerId;
  readonly access: SessionOptions;
  /** Those that its host has at times. */
  readonly virtualAddresses: () => readonly string[];
  readonly log?: Pick<Log, 'info'> | undefined;
}

/** Between two readings of `bind`, and between two attempts to change it. Each attempt replaces the listening sockets. */
const INTERVAL_MS = { reading: 1000, change: 60_000 };
const TIMEOUT_MS = 500;

export class Binding {
  finding: Finding | null = null;
  onChange: (() => void) | undefined;
  readonly #options: BindingOptions;
  #read = { key: '', atMs: 0 };
  #failed = { key: '', atMs: 0 };
  #soughtAtMs = Number.NEGATIVE_INFINITY;

  constructor(options: BindingOptions) {
    this.#options = options;
  }

  /** Call with every report. Costs nothing in a group without virtual addresses. */
  async cover({ link, identity }: RedisPeer): Promise<void> {
    const [addresses, nowMs] = [this.#options.virtualAddresses(), this.#options.access.timers.nowMs()];
    if (addresses.length === 0) return void (this.finding = null);
    const key = [identity.runId, ...addresses].join();
    if (key === this.#read.key && nowMs - this.#read.atMs < INTERVAL_MS.reading) return;
    const bind = await readBind(link);
    if (bind === null) return;
    this.#read = { key, atMs: nowMs };
    // Redis has bound an address that is not optional, or it would not have started.
    const missing = addresses.filter((each) => !hasWildcardFor(bind, each) && !bind.split(' ').includes(each));
    const wanted = withWildcardsFor(bind, missing);
    if (wanted === bind) return void (this.finding = null);
    if (key === this.#failed.key && nowMs - this.#failed.atMs < INTERVAL_MS.change) return;
    const exposure = await whyExposing(link);
    const isSet = exposure === null && (await this.#set(link, wanted));
    if (exposure === null && !isSet) this.#failed = { key, atMs: nowMs };
    const reason = exposure ?? 'it cannot listen on all addresses';
    this.finding = isSet ? null : notListening(missing, reason, wanted);
  }

  /**
   * If the server refuses connections, looks for it at the loopback address, where `ts setup` has left it listening. One
   * that is there has not stopped, and counts as silent until the next probe.
   */
  async recover(result: ProbeResult): Promise<ProbeResult> {
    if (result.kind !== 'refused') return result;
    const { address, auth, tls, renamed, clientName, timers } = this.#options.access;
    const isNamed = isHostName(address.host);
    const own = isNamed ? (address.resolver?.localAddress() ?? null) : address.host;
    if (own === null || timers.nowMs() - this.#soughtAtMs < INTERVAL_MS.reading) return result;
    const task = async ({ link }: RedisPeer): Promise<boolean> => {
      const bind = (await readBind(link)) ?? '';
      const optional = bind.split(' ').filter((entry) => entry.startsWith('-') && !entry.startsWith('-::'));
      if (!optional.includes(`-${own}`) && !(isNamed && optional.length > 0)) return false;
      // This binds anew, even if the value is the same.
      await this.#set(link, withAddresses(bind, [own]));
      return true;
    };
    const local = {
      address: { host: '127.0.0.1', port: address.port },
      tls: tls && { ...tls, ...forHost(address.host) },
    };
    const session = createSession({ ...local, auth, renamed, clientName, timers });
    const isFound = await session
      .run({ kind: 'action', timeoutMs: TIMEOUT_MS, task, otherwise: () => false })
      .finally(() => void session.close());
    if (!isFound) this.#soughtAtMs = timers.nowMs();
    return isFound ? { kind: 'silent' } : result;
  }

  async #set(link: RedisLink, bind: string): Promise<boolean> {
    const isSet = (await link.call('CONFIG', 'SET', 'bind', bind)).kind === 'value';
    if (isSet) this.#options.log?.info({ server: this.#options.server, bind }, 'changed where the server listens');
    // After a failure, Redis binds its former addresses anew.
    this.onChange?.();
    return isSet;
  }
}

/** Few certificates are valid for the loopback address. */
function forHost(host: string) {
  return { checkServerIdentity: (_: string, certificate: PeerCertificate) => checkServerIdentity(host, certificate) };
}

async function readBind(link: RedisLink): Promise<string | null> {
  return settingOf(await link.call('CONFIG', 'GET', 'bind'));
}

async function whyExposing(link: RedisLink): Promise<string | null> {
  const users = await readUsers(link);
  if (typeof users === 'string') return `it ${users}, so it is unknown whom a wider bind would let in`;
  const [name] = [...users].find(([, { isOpen }]) => isOpen) ?? [];
  return name === undefined ? null : `a wider bind would expose the user ${name.slice(0, 64)}, who needs no password`;
}

function notListening([address]: readonly string[], reason: string, bind: string): Finding {
  return {
    word: 'misconfigured',
    isMisconfigured: true,
    problem: `does not listen on the virtual address ${address}: ${reason}`,
    hint: `remove that cause, or run CONFIG SET bind "${bind}" on it, and save that in its redis.conf`,
  };
}
