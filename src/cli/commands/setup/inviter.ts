// The requests of a joining host to the monitor that holds its invitation.

import { invitationId, joinProof, offerDocumentSchema, offerSchema } from '../../../api/join.js';
import type { JoinRequest, Offer } from '../../../api/join.js';
import { HTTP_PORT, joinAddress, type Address } from '../../../platform/endpoint/host-port.js';
import { AppError } from '../../../platform/errors.js';
import { parseJson } from '../../../platform/json.js';
import { createSealKey, unseal } from '../../../platform/seal.js';
import { systemTimers } from '../../../platform/timers.js';
import { LEVELS } from '../../../platform/version.js';
import { levelsText } from '../../../texts/level-text.js';
import { createMonitorClient } from '../../client/monitor-client.js';
import { operatorName } from '../../client/operator.js';
import type { Io } from '../../terminal/io.js';
import { unlockContent, type Content, type Token } from './token.js';

export type Invited = Pick<Offer, 'members' | 'running'> & { readonly content: Content };

/** The methods throw AppError E_TOKEN, E_UNREACHABLE or E_BAD_ANSWER. */
export class Inviter {
  readonly monitor: Address;
  /** The address under which this host takes one of the token's places. */
  readonly self: string;
  readonly #io: Io;
  readonly #token: Token;
  #invited: Promise<Invited> | undefined;

  constructor(io: Io, monitor: Address, token: Token, self: string) {
    this.monitor = monitor;
    this.#io = io;
    this.#token = token;
    this.self = self;
  }

  /** Fetches the invitation, once. */
  offer(): Promise<Invited> {
    return (this.#invited ??= this.#fetchOffer());
  }

  /** Those of the ports at which the monitor cannot reach `host`. */
  async closedPorts(host: string, ports: readonly number[]): Promise<Offer['closed']> {
    return (await this.#request({ step: 'probe', host, ports })).closed;
  }

  /** Closes this host's place. Never rejects: the host has joined, whatever has become of the invitation. */
  async finish(): Promise<void> {
    await this.#request({ step: 'finish', host: this.self, ports: [] }).catch(() => undefined);
  }

  async #fetchOffer(): Promise<Invited> {
    const offer = await this.#request({ step: 'offer', host: this.self, ports: [] });
    const { level } = offer;
    if (level !== null && (level < LEVELS.oldest || level > LEVELS.newest)) {
      const message = `the cluster is at feature level ${level}, but this version of Quorate supports only ${levelsText(LEVELS)}`;
      const hint =
        'Nothing was changed. Install the version that the cluster runs; see ts upgrade on one of its hosts.';
      throw new AppError('E_SETUP', message, { hint });
    }
    const content = unlockContent(this.#token, offer.content);
    if (content === null) throw this.#impostor();
    return { ...offer, content };
  }

  async #request(given: Pick<JoinRequest, 'step' | 'host' | 'ports'>): Promise<Offer> {
    const [{ key }, own, monitor] = [this.#token, createSealKey(), this.monitor];
    const request = { ...given, invitation: invitationId(key), public_key: own.publicKey };
    // The certificate cannot be verified yet. The response proves its origin by being sealed with the token.
    const operator = { name: operatorName(this.#io.env), key: null, secrets: [], tls: { ca: null, isVerified: false } };
    const client = createMonitorClient({
      monitor,
      operator,
      timers: this.#io.timers ?? systemTimers,
      tcp: this.#io.tcp,
    });
    const change = { body: { ...request, proof: joinProof(key, request) }, read: offerDocumentSchema };
    const { sealed } = await client
      .change('POST', '/api/v1/join', change)
      .catch((cause: unknown) => {
        if (!(cause instanceof AppError) || !['E_UNREACHABLE', 'E_TIMEOUT'].includes(cause.code)) throw cause;
        const port = monitor.port === HTTP_PORT ? '' : `The port must be its HTTP port, by default ${HTTP_PORT}. `;
        const hint = `${port}Check that its monitor is running, and that no firewall blocks TCP port ${monitor.port}. Then repeat the command.`;
        const message = `cannot reach ${joinAddress(monitor.host, monitor.port)}: ${cause.message}`;
        throw new AppError('E_UNREACHABLE', message, { cause, hint });
      })
      .finally(() => client.close());
    const { data } = offerSchema.safeParse(parseJson(unseal(sealed, own, [key]) ?? ''));
    if (data === undefined) throw this.#impostor();
    return data;
  }

  #impostor(): AppError {
    return new AppError(
      'E_BAD_ANSWER',
      `${this.monitor.host} has responded, but not with an invitation for this token`,
      {
        hint: 'Nothing was changed. Check the address: another machine may be posing as that host.',
      },
    );
  }
}
