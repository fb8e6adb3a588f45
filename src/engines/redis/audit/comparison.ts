// Decides whether the replicas of a group could serve the application as their master does.

import type { ServerId } from '../../../../sentinel/index.js';
import type { Caution, MasterChange } from '../../contract/engine.js';
import type { RedisAuth } from '../connection/greeting.js';
import { findField, parseWhole } from '../connection/info.js';
import { textOf } from '../connection/reply.js';
import { createSession, type RedisPeer, type SessionOptions } from '../session/session.js';
import type { Finding } from './finding.js';
import {
  blindSpots,
  differences,
  digestOf,
  digestsLacked,
  readLikeness,
  type Likeness,
  type OwnUser,
} from './likeness.js';

export interface Reading {
  readonly instance: string;
  readonly isMaster: boolean;
  readonly likeness: Likeness;
  /** How many commands it has rejected on replication links. */
  readonly rejections: number;
  /** Whether that count was reset since the process started, as `ts reinit` does. */
  readonly isReset: boolean;
}

interface Member {
  readonly access: SessionOptions;
  latest?: Pick<Reading, 'instance'> & Pick<Likeness, 'hidden'>;
  /** The process that the last comparison with a running master has found to be like it. */
  alike?: string | undefined;
  /** The passwords of Quorate's user that it lacked in the last comparison, as hashes. */
  lacked?: readonly string[];
  /** The rejections that its process had counted as a master. Those were commands of its replicas. */
  harmless?: Pick<Reading, 'instance' | 'rejections'>;
  /** This outlasts a restart, which resets the count but keeps the data. */
  hasRejected?: boolean;
}

const TIMEOUT_MS = 2000;

/** One for each group. */
export class Comparison {
  /** Quorate's own. */
  readonly #auth: RedisAuth;
  readonly #user: string;
  readonly #members = new Map<ServerId, Member>();
  readonly #master: { recorded: ServerId | null; seen: ServerId | null } = { recorded: null, seen: null };
  /** The last reading of a master. */
  #reference: Likeness | null = null;

  constructor(auth: RedisAuth) {
    this.#auth = auth;
    this.#user = auth.user ?? 'default';
  }

  add(server: ServerId, access: SessionOptions): void {
    this.#members.set(server, { access });
  }

  delete(server: ServerId): void {
    this.#members.delete(server);
  }

  /** Null during a change of master. */
  noteMaster(master: ServerId | null): void {
    this.#master.recorded = master ?? this.#master.recorded;
  }

  async read(server: ServerId, { link, identity: { runId: instance } }: RedisPeer): Promise<Reading> {
    const member = this.#members.get(server);
    const sections = ['replication', 'stats', ...(member?.hasRejected === true ? ['commandstats'] : [])];
    const [likeness, ...replies] = await Promise.all([
      readLikeness(link, member?.latest?.instance === instance ? member.latest.hidden : undefined),
      ...sections.map((section) => link.call('INFO', section)),
    ]);
    if (member !== undefined) member.latest = { instance, hidden: likeness.hidden };
    const info = replies.map(textOf).join('\n');
    return {
      instance,
      isMaster: findField(info, 'role') === 'master',
      likeness,
      rejections: parseWhole(findField(info, 'unexpected_error_replies')) ?? 0,
      // Redis 6.2 does not count subcommands.
      isReset: likeness.release < 700 || findField(info, 'cmdstat_config|resetstat') !== undefined,
    };
  }

  /**
   * Reads the master anew, because a change may have reached all servers since its audit. For the same reason a replica
   * that was like its master stays so when that fails.
   */
  async check(server: ServerId, own: Reading): Promise<readonly Finding[]> {
    const member = this.#members.get(server);
    if (member === undefined) return [];
    if (own.isMaster) return this.#noteAsMaster(server, member, own);
    const present = await this.#readMaster(server);
    const master = (this.#reference = present ?? this.#reference);
    const isSettled = master === null || (present === null && member.alike === own.instance);
    // A rotation reaches the servers and the monitors at different moments, so a password counts the second time.
    const user = this.#ownUser((digest) => member.lacked?.includes(digest) === true);
    const found = isSettled ? [] : differences(own.likeness, master, user);
    if (present !== null) {
      member.alike = found.length === 0 ? own.instance : undefined;
      member.lacked = digestsLacked(own.likeness, present, this.#user);
    }
    const unfit = [...found, ...(hasRejected(member, own) ? [rejecting(server)] : [])];
    return [
      ...unfit.map((advice) => ({ ...advice, isUnpromotable: true as const })),
      ...(master === null ? [] : blindSpots(own.likeness, master, this.#user)),
    ];
  }

  /** The last audit may be older than a change on the master, so a planned switchover compares the two anew. */
  async cautions({ from, to }: MasterChange): Promise<readonly Caution[]> {
    const [master, own] = from === null ? [] : await Promise.all([this.#readAnew(from), this.#readAnew(to)]);
    const found =
      master && own
        ? differences(
            own.likeness,
            master.likeness,
            this.#ownUser(() => true),
          )
        : [];
    return found.map(({ problem, hint }) => ({ text: `${to} ${problem}; ${hint}.`, isLoss: true }));
  }

  /** Quorate's own passwords are not compared, because it has logged in to both servers. */
  #ownUser(isCompared: OwnUser['isCompared']): OwnUser {
    const own = (this.#auth.passwords ?? [this.#auth.password]).flatMap((each) =>
      each === null ? [] : digestOf(each),
    );
    return { name: this.#user, isCompared: (digest) => !own.includes(digest) && isCompared(digest) };
  }

  #noteAsMaster(server: ServerId, member: Member, { instance, rejections, likeness }: Reading): readonly Finding[] {
    this.#master.seen = server;
    member.harmless = { instance, rejections };
    if (server !== (this.#master.recorded ?? server)) return [];
    this.#reference = likeness;
    member.hasRejected = false;
    return [];
  }

  async #readMaster(replica: ServerId): Promise<Likeness | null> {
    const master = this.#master.recorded ?? this.#master.seen;
    const reading = master === null || master === replica ? null : await this.#readAnew(master);
    return reading?.isMaster === true ? reading.likeness : null;
  }

  async #readAnew(server: ServerId): Promise<Reading | null> {
    const member = this.#members.get(server);
    if (member === undefined) return null;
    const session = createSession(member.access);
    const task = (peer: RedisPeer) => this.read(server, peer);
    return session
      .run<Reading | null>({ kind: 'query', timeoutMs: TIMEOUT_MS, task, otherwise: () => null })
      .finally(() => void session.close());
  }
}

function hasRejected(member: Member, { instance, rejections, isReset }: Reading): boolean {
  const harmless = member.harmless?.instance === instance ? Math.min(member.harmless.rejections, rejections) : 0;
  member.harmless = { instance, rejections: harmless };
  member.hasRejected = rejections > harmless || (member.hasRejected === true && !isReset);
  return member.hasRejected;
}

function rejecting(server: ServerId): Finding {
  return {
    problem: 'has rejected commands that its master has executed, so its data differs',
    hint: `its log names them. Remove the cause, and then run: ts reinit ${server}`,
  };
}
