// Resolves the names of the cluster's hosts in the background, and keeps the last answer of each, also on disk. So no
// connection to a known host ever waits for DNS (ADR 0081).

import { ADDRCONFIG } from 'node:dns';
import { lookup } from 'node:dns/promises';
import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod/mini';
import { errorCode } from '../errors.js';
import type { FileSystem } from '../files/file-system.js';
import { JsonFile } from '../files/json-file.js';
import type { Log } from '../log.js';
import { within, type Cancel, type Timers } from '../timers.js';
import { compareAddresses } from './address-order.js';
import { canonicalHost, isHostName, isLoopback, joinAddress } from './host-port.js';
import { findLocalAddress } from './own-address.js';
import { boundAddress, type Resolver, type ThisHost } from './resolver.js';

export interface AddressBookOptions {
  readonly self: ThisHost;
  /** The names or addresses of all hosts. Called before each round of lookups. */
  readonly hosts: () => readonly string[];
  /** Where the answers are kept. Without it they last as long as the process. */
  readonly file?: string | undefined;
  readonly fs: FileSystem;
  readonly timers: Timers;
  readonly log?: Pick<Log, 'info' | 'warn'>;
  /** Called when the result of `failures` may have changed. */
  readonly onChange?: () => void;
  /** Default: the system's resolver. */
  readonly lookUp?: (name: string) => Promise<readonly string[]>;
}

/** A name that does not resolve at present. */
export interface LookupFailure {
  readonly name: string;
  /** The last answer; null if there has never been one. */
  readonly address: string | null;
}

interface Entry {
  /** The address in use comes first. */
  addresses: readonly string[];
  failures: number;
  startedAtMs: number;
  running: Promise<void> | null;
}

const PERIOD_MS = 5000;
/** Each new connection starts a lookup, so that a host that has moved is found soon. This is the minimum interval. */
const MIN_GAP_MS = 1000;
/** How long `start` waits for names without an earlier answer. */
const START_TIMEOUT_MS = 2000;
/** One lost packet is not worth a finding. */
const FAILURES_TO_REPORT = 2;

const fileSchema = z.record(
  z.string(),
  z.readonly(z.array(z.string().check(z.refine((text) => canonicalHost(text) === text)))),
);

export class AddressBook implements Resolver {
  readonly self: ThisHost;
  readonly #options: AddressBookOptions;
  readonly #entries = new Map<string, Entry>();
  readonly #file: JsonFile<z.output<typeof fileSchema>> | null;
  #local: string | null;
  #cancelRound: Cancel = () => undefined;
  #isClosed = false;

  constructor(options: AddressBookOptions) {
    this.#options = options;
    this.self = options.self;
    this.#local = boundAddress(options.self);
    const { file, fs, log } = options;
    const onError = (err: unknown) => log?.warn({ file, err }, 'cannot save the addresses of the hosts');
    this.#file = file === undefined ? null : new JsonFile({ file, fs, schema: fileSchema, onError });
    for (const [name, addresses] of Object.entries(this.#file?.read() ?? {}))
      this.#entries.set(name, newEntry(addresses));
  }

  /** Never rejects. Without host names it does no lookup. */
  async start(): Promise<void> {
    this.#round();
    const unknown = [...this.#entries.values()].filter(({ addresses }) => addresses.length === 0);
    const work = Promise.all(unknown.flatMap(({ running }) => running ?? []));
    await within({ timers: this.#options.timers, timeoutMs: START_TIMEOUT_MS, work, onTimeout: () => [] });
    await this.#findLocal();
  }

  localAddress(): string | null {
    return this.#local;
  }

  addressesOf(host: string): readonly string[] {
    const answers = this.#answersOf(host);
    if (host !== this.self.address || this.#local === null) return answers;
    // Debian maps a host's own name to 127.0.1.1, which means nothing to the other hosts.
    return [...new Set([...answers.filter((address) => !isLoopback(address)), this.#local])];
  }

  async find(host: string): Promise<string | null> {
    const isSelf = host === this.self.address;
    const known = (): string | null => (isSelf ? this.#local : (this.#answersOf(host)[0] ?? null));
    const lookingUp = isHostName(host) ? this.#refresh(host) : null;
    if (known() === null) await lookingUp;
    return known();
  }

  failures(): readonly LookupFailure[] {
    const hosts = this.#options.hosts();
    return [...this.#entries]
      .filter(([name, { failures }]) => hosts.includes(name) && failures >= FAILURES_TO_REPORT)
      .map(([name, { addresses }]) => ({ name, address: addresses[0] ?? null }));
  }

  /**
   * For the `exit` event. Node waits for running lookups, which cannot be cancelled. While DNS is down that would
   * outlast a lease, so the process then ends by a signal: SIGTERM, which systemd takes for success, or else SIGKILL.
   */
  readonly exitWithoutWaiting = (code: number): void => {
    if ([...this.#entries.values()].every(({ running }) => running === null)) return;
    process.removeAllListeners('SIGTERM').kill(process.pid, code === 0 ? 'SIGTERM' : 'SIGKILL');
  };

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#cancelRound();
    await this.#file?.close();
  }

  #answersOf(host: string): readonly string[] {
    return isHostName(host) ? (this.#entries.get(host)?.addresses ?? []) : [host];
  }

  #round(): void {
    if (this.#isClosed) return;
    const { hosts, timers } = this.#options;
    const names = new Set([this.self.address, ...hosts()].filter(isHostName));
    for (const [name, { running, startedAtMs }] of this.#entries) {
      const isInUse = names.has(name) || running !== null || timers.nowMs() - startedAtMs < PERIOD_MS;
      if (!isInUse) this.#entries.delete(name);
    }
    this.#file?.retry();
    for (const name of names) void this.#refresh(name);
    this.#cancelRound = timers.after(PERIOD_MS, () => {
      void this.#findLocal();
      this.#round();
    });
  }

  /** At most one lookup per name runs at a time. */
  #refresh(name: string): Promise<void> | null {
    const nowMs = this.#options.timers.nowMs();
    const entry = this.#entries.get(name) ?? newEntry([]);
    this.#entries.set(name, entry);
    if (entry.running !== null || nowMs - entry.startedAtMs < MIN_GAP_MS || this.#isClosed) return entry.running;
    entry.startedAtMs = nowMs;
    return (entry.running = this.#lookUp(name, entry).finally(() => void (entry.running = null)));
  }

  async #lookUp(name: string, entry: Entry): Promise<void> {
    const { lookUp = lookUpInSystem, log, onChange } = this.#options;
    const answer = await lookUp(name).catch(errorCode);
    if (this.#isClosed) return;
    const wasReported = entry.failures >= FAILURES_TO_REPORT;
    entry.failures = typeof answer === 'string' ? entry.failures + 1 : 0;
    if (entry.failures === FAILURES_TO_REPORT) log?.warn({ host: name, reason: answer }, 'cannot resolve a host name');
    if (wasReported !== entry.failures >= FAILURES_TO_REPORT) onChange?.();
    if (typeof answer === 'string') return;
    const addresses = inOrderOfUse(answer, entry.addresses[0]);
    if (isDeepStrictEqual(addresses, entry.addresses)) return;
    entry.addresses = addresses;
    log?.info({ host: name, addresses }, 'host name resolved');
    this.#file?.save(Object.fromEntries([...this.#entries].map(([each, known]) => [each, known.addresses])));
    await this.#findLocal();
  }

  async #findLocal(): Promise<void> {
    if (boundAddress(this.self) !== null) return;
    const others = this.#options.hosts().filter((host) => host !== this.self.address);
    const address = await findLocalAddress({
      current: this.#local,
      announced: this.#answersOf(this.self.address),
      peers: others.map((host) => this.#answersOf(host)[0] ?? null),
    });
    if (address === null || address === this.#local || this.#isClosed) return;
    this.#local = address;
    this.#options.log?.info({ address }, 'local address');
  }
}

function newEntry(addresses: readonly string[]): Entry {
  return { addresses, failures: 0, startedAtMs: Number.NEGATIVE_INFINITY, running: null };
}

/** Uses getaddrinfo, which honours /etc/hosts and nsswitch.conf. Omits a family in which this host has no address. */
async function lookUpInSystem(name: string): Promise<readonly string[]> {
  const found = await lookup(name, { all: true, hints: ADDRCONFIG });
  return found.flatMap(({ address }) => canonicalHost(address) ?? []);
}

/** The address in use stays first, so that round-robin answers change nothing. Otherwise IPv4 is preferred. */
function inOrderOfUse(answer: readonly string[], inUse: string | undefined): readonly string[] {
  const rank = (address: string): number => (isLoopback(address) ? 2 : address === inUse ? 0 : 1);
  return [...new Set(answer)].toSorted(
    (a, b) => rank(a) - rank(b) || compareAddresses(joinAddress(a, 0), joinAddress(b, 0)),
  );
}
