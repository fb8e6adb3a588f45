// The invitations that root on this host has issued: stores them, and serves them to the hosts that know their token.

import * as z from 'zod/mini';
import {
  invitationId,
  joinProof,
  type Invitation,
  type JoinRequest,
  type MembersDocument,
  type Offer,
  type OfferDocument,
} from '../../api/join.js';
import { splitAddress } from '../../platform/endpoint/host-port.js';
import { probePort } from '../../platform/endpoint/reachability.js';
import type { Tcp } from '../../platform/endpoint/tcp.js';
import { AppError } from '../../platform/errors.js';
import type { FileSystem } from '../../platform/files/file-system.js';
import { JsonFile } from '../../platform/files/json-file.js';
import type { Log } from '../../platform/log.js';
import { seal } from '../../platform/seal.js';
import { constantTimeEqual } from '../../platform/secrets.js';
import type { Timers } from '../../platform/timers.js';
import { isoTime } from '../../platform/values/times.js';
import type { Keyring } from '../../store/keyring.js';

export interface InvitationsOptions {
  readonly file: string;
  readonly fs: FileSystem;
  readonly tcp: Tcp;
  readonly timers: Timers;
  readonly members: () => MembersDocument;
  /** The hosts whose monitors are connected. */
  readonly running: () => string[];
  readonly level: () => number | null;
  readonly keyring: () => Keyring;
  readonly nowUnixMs: () => number;
  readonly log: Pick<Log, 'warn'>;
}

const storedSchema = z.object({
  key: z.string(),
  /** Emptied once it cannot be used; the rest is kept in order to explain a refusal. */
  content: z.string(),
  hosts: z.int(),
  expiresUnixMs: z.number(),
  joined: z.array(z.string()),
  /** The hosts that have begun to join, and until when each holds one of the places. */
  reserved: z.array(z.object({ host: z.string(), untilUnixMs: z.number() })),
  /** The credentials in `content` are outdated once this has changed. */
  rotations: z.int(),
});

type Stored = z.output<typeof storedSchema>;

/** The oldest are forgotten. */
const MAX_INVITATIONS = 50;
/** A joining host renews its reservation before each request to be added, so this need outlast only one. */
const RESERVATION_MS = 60_000;

export class Invitations {
  readonly #options: InvitationsOptions;
  readonly #file: JsonFile<Stored[]>;
  #stored: readonly Stored[];

  constructor(options: InvitationsOptions) {
    this.#options = options;
    const onError = (err: unknown) => options.log.warn({ err }, 'cannot save the invitations');
    this.#file = new JsonFile({ ...options, schema: z.array(storedSchema), onError });
    this.#stored = this.#file.read() ?? [];
  }

  /** Replaces an earlier one with the same token. Returns when it expires, in ISO 8601. */
  add({ key, content, hosts, expiresMs }: Invitation): string {
    const expiresUnixMs = this.#options.nowUnixMs() + expiresMs;
    const others = this.#stored.filter((each) => each.key !== key);
    const unused = { joined: [], reserved: [], rotations: this.#rotations() };
    this.#save([...others, { key, content, hosts, expiresUnixMs, ...unused }]);
    return isoTime(expiresUnixMs);
  }

  /** @throws AppError E_TOKEN, E_BUSY, E_NOT_READY, or E_USAGE for a malformed public key */
  async respond(request: JoinRequest): Promise<OfferDocument> {
    const { members, running } = this.#options;
    const { step, host, ports } = request;
    const invitation = this.#stored.find(({ key }) => invitationId(key) === request.invitation);
    if (invitation === undefined || !constantTimeEqual(request.proof, joinProof(invitation.key, request)))
      throw refusal('does not know this token', 'Check the token, and the address of the host that issued it.');
    const problem = step === 'offer' || step === 'probe' ? this.#problemOf(invitation) : null;
    if (problem !== null) throw refusal(`no longer accepts this token: ${problem}`);
    if (step === 'reserve') this.#reserve(invitation, host);
    if (step === 'finish') this.#count(invitation, host);
    const probes = (step === 'probe' ? ports : []).map(async (port) => {
      const reason = await probePort({ host, port }, this.#options);
      return reason === null ? [] : { port, reason };
    });
    const offer: Offer = {
      content: step === 'offer' ? invitation.content : '',
      members: members(),
      level: this.#options.level(),
      running: running(),
      closed: (await Promise.all(probes)).flat(),
    };
    try {
      return { sealed: seal(JSON.stringify(offer), request.public_key, [invitation.key]) };
    } catch (cause) {
      throw new AppError('E_USAGE', '"public_key" must be an X25519 key', { cause });
    }
  }

  close(): Promise<void> {
    return this.#file.close();
  }

  #problemOf({ hosts, joined, expiresUnixMs, rotations }: Stored): string | null {
    if (joined.length >= hosts) return `it has been used by ${joined.join(', ')}`;
    if (this.#options.nowUnixMs() >= expiresUnixMs) return `it expired at ${isoTime(expiresUnixMs)}`;
    return rotations === this.#rotations() ? null : 'the secret or a password has been rotated since it was issued';
  }

  #reserve(invitation: Stored, host: string): void {
    const { nowUnixMs, running } = this.#options;
    const others = invitation.reserved.filter((each) => each.host !== host);
    // Its command may have been interrupted before it could report that.
    const hasJoined = (each: string) => this.#isMember(each) && running().includes(each);
    const used = new Set([...invitation.joined, ...others.map((each) => each.host).filter(hasJoined)]);
    used.delete(host);
    if (used.size >= invitation.hosts)
      throw refusal(`no longer accepts this token: it has been used by ${[...used].join(', ')}`);
    const held = others.filter((each) => used.has(each.host) || nowUnixMs() < each.untilUnixMs);
    const joining = held.map((each) => each.host).filter((each) => !used.has(each));
    if (used.size + joining.length >= invitation.hosts) {
      throw new AppError('E_BUSY', `this token is reserved for the join of ${joining.join(', ')}`, {
        hint: 'Nothing was changed. If that join fails, repeat the command. For a new token, run on a host of the cluster: ts invite',
      });
    }
    this.#update(invitation, { reserved: [...held, { host, untilUnixMs: nowUnixMs() + RESERVATION_MS }] });
  }

  /** A member that only repeats its command has reserved nothing, and takes no place. */
  #count(invitation: Stored, host: string): void {
    if (!this.#isMember(host)) throw new AppError('E_NOT_READY', `${host} is not a host of the cluster yet`);
    const reserved = invitation.reserved.filter((each) => each.host !== host);
    if (reserved.length < invitation.reserved.length)
      this.#update(invitation, { reserved, joined: [...new Set([...invitation.joined, host])] });
  }

  #isMember(host: string): boolean {
    return this.#options.members().hosts.some((monitor) => splitAddress(monitor).host === host);
  }

  #update(invitation: Stored, change: Partial<Stored>): void {
    this.#save(this.#stored.map((each) => (each === invitation ? { ...each, ...change } : each)));
  }

  #rotations(): number {
    return this.#options.keyring().reduce((sum, { number }) => sum + number, 0);
  }

  #save(invitations: readonly Stored[]): void {
    const stored = invitations
      .slice(-MAX_INVITATIONS)
      .map((each) => (this.#problemOf(each) === null ? each : { ...each, content: '' }));
    this.#stored = stored;
    this.#file.save(stored);
  }
}

function refusal(problem: string, check = ''): AppError {
  const hint = `Nothing was changed. ${check} For a new token, run on a host of the cluster: ts invite`;
  return new AppError('E_TOKEN', `the monitor ${problem}`, { hint: hint.replace('  ', ' ') });
}
