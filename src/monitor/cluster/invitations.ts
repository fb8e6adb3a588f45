// The invitations that root on this host has issued: stores them, and serves them to the hosts that know their token.

import * as z from 'zod/mini';
import {
  invitationId,
  invitationProof,
  joinProof,
  type Invitation,
  type JoinRequest,
  type MembersDocument,
  type Offer,
  type OfferDocument,
} from '../../api/join.js';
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

export interface InvitationsOptions {
  readonly file: string;
  readonly fs: FileSystem;
  readonly tcp: Tcp;
  readonly timers: Timers;
  readonly members: () => MembersDocument;
  /** The hosts whose monitors are connected. */
  readonly running: () => string[];
  readonly level: () => number | null;
  /** The private key of this monitor's certificate; null without TLS. */
  readonly monitorKey: () => string | null;
  /** Changes with each rotation of anything that an invitation contains. It is no secret. */
  readonly generation: () => string;
  readonly nowUnixMs: () => number;
  readonly log: Pick<Log, 'info' | 'warn'>;
}

const storedSchema = z.object({
  key: z.string(),
  /** Emptied once it cannot be used; the rest is kept in order to explain a refusal. */
  content: z.string(),
  hosts: z.int(),
  expiresUnixMs: z.number(),
  /** Whoever has fetched the content has all that it grants, so the fetch takes the place, and not the join. */
  uses: z.array(z.object({ host: z.string(), from: z.string(), hasJoined: z.boolean() })),
  /** The credentials in `content` are outdated once this has changed. */
  generation: z.string(),
});

type Stored = z.output<typeof storedSchema>;

/** The oldest are forgotten. */
const MAX_INVITATIONS = 50;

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

  /**
   * Replaces an earlier one with the same token. Returns when it expires, in ISO 8601.
   * @throws AppError E_UNAUTHORIZED
   */
  add({ key, content, hosts, expiresMs, proof }: Invitation): string {
    const { monitorKey, nowUnixMs, generation } = this.#options;
    const own = monitorKey();
    if (own === null || !constantTimeEqual(proof, invitationProof(own, { key, content }))) {
      throw new AppError('E_UNAUTHORIZED', 'the invitation was not made with the key that this monitor has loaded', {
        hint: 'Run ts invite as root on its host. If monitor.tls has changed there, reload the monitor first.',
      });
    }
    const expiresUnixMs = nowUnixMs() + expiresMs;
    const others = this.#stored.filter((each) => each.key !== key);
    this.#save([...others, { key, content, hosts, expiresUnixMs, uses: [], generation: generation() }]);
    return isoTime(expiresUnixMs);
  }

  /** `from` is the sender's IP address. Throws AppError E_TOKEN, or E_USAGE for a malformed public key. */
  async respond(request: JoinRequest, from: string): Promise<OfferDocument> {
    const { members, running } = this.#options;
    const { step, host, ports } = request;
    const invitation = this.#stored.find(({ key }) => invitationId(key) === request.invitation);
    if (invitation === undefined || !constantTimeEqual(request.proof, joinProof(invitation.key, request)))
      throw refusal('does not know this token', 'Check the token, and the address of the host that issued it.');
    const problem = step === 'finish' ? null : this.#problemOf(invitation);
    if (problem !== null) throw refusal(`no longer accepts this token: ${problem}`);
    if (step !== 'probe') this.#use(invitation, { host, from, hasJoined: step === 'finish' });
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

  #problemOf({ hosts, uses, expiresUnixMs, generation }: Stored): string | null {
    if (uses.filter(({ hasJoined }) => hasJoined).length >= hosts) return usedBy(uses);
    if (this.#options.nowUnixMs() >= expiresUnixMs) return `it expired at ${isoTime(expiresUnixMs)}`;
    const rotated = 'the secret, a password or the authority has been rotated since it was issued';
    return generation === this.#options.generation() ? null : rotated;
  }

  /** A host keeps its place until it has joined, so that it can repeat a dry run or a failed command. */
  #use(invitation: Stored, use: Stored['uses'][number]): void {
    const { uses, hosts, key } = invitation;
    const earlier = uses.find(({ host, from }) => host === use.host && from === use.from);
    if (use.hasJoined && earlier === undefined) return;
    if (!use.hasJoined) {
      if (earlier === undefined ? uses.length >= hosts : earlier.hasJoined)
        throw refusal(`no longer accepts this token: ${usedBy(uses)}`);
      this.#options.log.info({ invitation: invitationId(key), host: use.host, from: use.from }, 'invitation fetched');
    }
    const changed = { ...invitation, uses: [...uses.filter((each) => each !== earlier), use] };
    this.#save(this.#stored.map((each) => (each === invitation ? changed : each)));
  }

  #save(invitations: readonly Stored[]): void {
    const stored = invitations
      .slice(-MAX_INVITATIONS)
      .map((each) => (this.#problemOf(each) === null ? each : { ...each, content: '' }));
    this.#stored = stored;
    this.#file.save(stored);
  }
}

function usedBy(uses: Stored['uses']): string {
  return `it has been used by ${uses.map(({ host, from }) => (host === from ? host : `${host} (from ${from})`)).join(', ')}`;
}

function refusal(problem: string, check = ''): AppError {
  const hint = `Nothing was changed. ${check} For a new token, run on a host of the cluster: ts invite`;
  return new AppError('E_TOKEN', `the monitor ${problem}`, { hint: hint.replace('  ', ' ') });
}
