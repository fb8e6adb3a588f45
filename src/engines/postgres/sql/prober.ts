// Probes a server over a persistent replication connection, and classifies failures.

import type { ProbeResult, ServerId } from '../../../../sentinel/index.js';
import { splitAddress } from '../../../platform/endpoint/host-port.js';
import { targetOf } from '../../../platform/endpoint/resolver.js';
import { errorCode, errorMessage } from '../../../platform/errors.js';
import { within, type Timers } from '../../../platform/timers.js';
import { faulty, tlsFault } from '../../contract/faults.js';
import { replayConcern, reportOf } from './report.js';
import {
  hasAgentFlag,
  followedBy,
  hasReplayedLocalWal,
  isStreaming,
  locationSince,
  readerOf,
  type Reader,
} from './facts.js';
import { probeStartup, noDataReport, type StartupProbe } from './startup-probe.js';
import { openSession, type Login, type Session } from './session.js';
import type { WalLocation } from './timeline.js';

/** The settings that the agent takes from its monitor, because they belong to the cluster configuration. */
export interface CommitSettings {
  readonly acknowledgements: number;
  readonly when_alone: 'wait' | 'continue';
}

export interface ProberOptions {
  readonly server: ServerId;
  readonly login: Login;
  readonly clientName: string;
  readonly commits: () => CommitSettings;
  readonly isRemote: boolean;
  readonly timers: Timers;
  readonly onLost: () => void;
}

interface Link {
  readonly session: Session;
  readonly reader: Reader;
  /** From the latest report on this connection. */
  location: WalLocation | null;
}

/** Minimum interval between startup probes of a healthy server. Each forks a process. */
const STARTUP_PROBE_GAP_MS = 1000;
/** Lengthens that interval for a remote standby, which its local monitor also probes. */
const REMOTE_STANDBY_FACTOR = 3;
const OLDEST_VERSION = 130_000;
/** An exiting server closes its connections before its port, so only the second or third attempt is refused. */
const TRIES = 3;

/** Here `refused` describes only the port: backends may still be committing. */
export class Prober {
  readonly #options: ProberOptions;
  readonly #startupProbes = new Set<StartupProbe>();
  #isClosed = false;
  #link: Link | null = null;
  #startupProbedAtMs = Number.NEGATIVE_INFINITY;
  #linkedAtMs: number | null = null;
  #isStandby = false;

  constructor(options: ProberOptions) {
    this.#options = options;
  }

  /** Never rejects. */
  probe(depth: 'ping' | 'report', timeoutMs: number): Promise<ProbeResult> {
    const { timers } = this.#options;
    const attempt = { isOver: false, timeoutMs, startupProbe: null };
    const onTimeout = (): ProbeResult => {
      this.#abort(attempt);
      return { kind: 'silent' };
    };
    return within({ timers, timeoutMs, work: this.#try(depth, attempt), onTimeout });
  }

  close(): void {
    this.#isClosed = true;
    for (const startupProbe of this.#startupProbes) startupProbe.abort();
    this.#drop();
  }

  async #try(depth: 'ping' | 'report', attempt: Attempt): Promise<ProbeResult> {
    for (let tries = 0; tries < TRIES && !attempt.isOver && !this.#isClosed; tries += 1) {
      try {
        return await this.#query(depth, attempt);
      } catch (error) {
        if (attempt.isOver) break;
        this.#drop();
        const result = resultOf(error);
        if (result !== null) return result;
      }
    }
    return { kind: 'silent' };
  }

  async #query(depth: 'ping' | 'report', attempt: Attempt): Promise<ProbeResult> {
    const { server, isRemote, timers } = this.#options;
    if (this.#link?.session.isOpen() === false) this.#drop();
    const gapMs =
      Math.max(STARTUP_PROBE_GAP_MS, attempt.timeoutMs) * (isRemote && this.#isStandby ? REMOTE_STANDBY_FACTOR : 1);
    if (timers.nowMs() - this.#startupProbedAtMs >= gapMs) {
      const reply = await this.#probeStartup(attempt);
      if (reply !== '')
        return noDataReport(server, reply) ?? faulty('other-engine', 'it does not speak the PostgreSQL protocol');
      this.#startupProbedAtMs = timers.nowMs();
    }
    const link = (this.#link ??= this.#connect());
    if (depth === 'report' || link.location === null) return this.#report(link);
    await link.session.ping();
    return { kind: 'alive' };
  }

  #probeStartup(attempt: Attempt): Promise<string> {
    const { server, login } = this.#options;
    const startupProbe = probeStartup(targetOf({ ...splitAddress(server), resolver: login.resolver }));
    attempt.startupProbe = startupProbe;
    this.#startupProbes.add(startupProbe);
    return startupProbe.reply.finally(() => this.#startupProbes.delete(startupProbe));
  }

  #connect(): Link {
    const { server, login, clientName: name, onLost } = this.#options;
    const session = openSession({ ...splitAddress(server), ...login, name, isReplication: true, onLost });
    return { session, reader: readerOf(session), location: null };
  }

  async #report(link: Link): Promise<ProbeResult> {
    const { server, commits, timers } = this.#options;
    const facts = await link.reader.facts();
    if (facts.version < OLDEST_VERSION) return faulty('too-old', 'it is older than PostgreSQL 13');
    if (hasAgentFlag(facts, 'unfencing')) return { kind: 'loading' };
    if (link.location === null && !hasReplayedLocalWal(facts)) {
      // A master that makes no progress must eventually count as down.
      const concern = followedBy(facts) === null ? null : replayConcern(server, facts);
      return concern === null ? { kind: 'loading' } : faulty('not-ready', concern.text);
    }
    const location = locationSince(link.location, facts) ?? (await link.reader.location());
    link.location = location;
    this.#isStandby = facts.is_standby;
    const nowMs = timers.nowMs();
    if (isStreaming(facts) || !facts.is_standby || this.#linkedAtMs === null) this.#linkedAtMs = nowMs;
    const { acknowledgements, when_alone: whenAlone } = commits();
    return reportOf({
      server,
      facts,
      location,
      acknowledgements,
      waitsWhenAlone: whenAlone === 'wait',
      downMs: Math.round(nowMs - this.#linkedAtMs),
    });
  }

  #abort(attempt: Attempt): void {
    attempt.isOver = true;
    attempt.startupProbe?.abort();
    this.#drop();
  }

  #drop(): void {
    this.#link?.session.close();
    this.#link = null;
    this.#startupProbedAtMs = Number.NEGATIVE_INFINITY;
  }
}

interface Attempt {
  readonly timeoutMs: number;
  isOver: boolean;
  startupProbe: StartupProbe | null;
}

/** Null if the connection was closed: a retry reveals why. */
function resultOf(error: unknown): ProbeResult | null {
  const code = errorCode(error);
  if (code === 'ECONNREFUSED') return { kind: 'refused' };
  const ofTls = tlsFault(error);
  if (ofTls !== null) return ofTls;
  if (code === '57P03') return { kind: 'loading' };
  if (code === '28P01') return faulty('wrong-password', errorMessage(error));
  if (['', 'ECONNRESET', 'EPIPE', '57P01', '57P02'].includes(code)) return tlsMismatch(error);
  if (error instanceof Error && 'syscall' in error) return { kind: 'silent' };
  return faulty(['28000', '42501'].includes(code) ? 'no-permission' : 'not-ready', errorMessage(error));
}

/** The driver's error has no code. */
function tlsMismatch(error: unknown): ProbeResult | null {
  return errorMessage(error).includes('SSL')
    ? faulty('tls-error', `${errorMessage(error)}: set ssl = on there, or remove groups[].tls`)
    : null;
}
