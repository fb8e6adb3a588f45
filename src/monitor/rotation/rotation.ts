// Coordinates a rotation (docs/internals/adr/0082-rotation.md). No host takes a step until all have completed the one
// before. The coordinator keeps no state: each step repeats the earlier ones, so any monitor can continue.

import { randomBytes } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod/mini';
import { hostOf, type MonitorId } from '../../../sentinel/index.js';
import type { HostFinding } from '../../api/config.js';
import type { Caller, PeerChannel } from '../../net/peers/channel.js';
import type { LinkFailure } from '../../net/peers/peer.js';
import { AppError } from '../../platform/errors.js';
import { createMutex } from '../../platform/mutex.js';
import { seal } from '../../platform/seal.js';
import { whyNotRotatable } from '../../platform/secrets.js';
import type { Cancel, Timers } from '../../platform/timers.js';
import { credentialText, rotateCommand } from '../../texts/rotation-text.js';
import { RotationSteps, type RotationStepsOptions } from './rotation-steps.js';

export interface RotationOptions extends RotationStepsOptions {
  readonly refusalOf: (host: MonitorId) => LinkFailure | null;
  readonly channel: PeerChannel;
  readonly nameOf: (host: MonitorId) => string | null;
  /** Replaces the password that the cluster holds for the group, if it holds one. */
  readonly storePassword: (group: string, password: string) => Promise<void>;
  /** Called when `findings` has changed. */
  readonly onFindings: () => void;
  readonly timers: Timers;
}

const POLL_MS = 2000;

export const STEPS = ['add', 'prefer', 'finish'] as const;

/** Identifies a rotation, without its value. */
export const rotationSchema = z.object({
  /** Null for the cluster secret. */
  group: z.nullable(z.string()),
  number: z.int(),
  /** Names the value that the operator has given in the memory of the monitor that received it. Null: generate one. */
  ticket: z.nullable(z.string()),
});
type Planned = z.output<typeof rotationSchema>;

export interface RotationRequest {
  readonly group: string | null;
  /** The new value. Null: generate one, or continue with that of the unfinished rotation. */
  readonly sealed: string | null;
  /** False if only an unfinished rotation may be continued. */
  readonly begins: boolean;
}

/** Plans that were refused or were dry runs leave values, too. */
const MAX_TICKETS = 16;

/** What follows `add` for each requested step. */
const LATER_STEPS = { add: [], prefer: ['prefer', 'verify'], finish: ['prefer', 'verify', 'finish'] } as const;

const groupSchema = z.nullable(z.string());
const orderSchema = z.discriminatedUnion('step', [
  z.object({ step: z.literal('check'), group: groupSchema, publicKey: z.string() }),
  z.object({ step: z.literal('add'), group: groupSchema, number: z.int(), sealed: z.string() }),
  z.object({ step: z.enum(LATER_STEPS.finish), group: groupSchema, number: z.int() }),
]);
const stateSchema = z.object({
  publicKey: z.string(),
  user: z.nullable(z.string()),
  /** Of its latest rotation; 0 and `finish` if it has had none. */
  number: z.int(),
  step: z.enum(STEPS),
  /** The value that it is rotating to. Otherwise the one in use, which only its own monitor is told. */
  sealed: z.optional(z.string()),
});
/** The reply is null unless the order is `check`, and the host needs the credential. */
const ORDER = { name: 'rotate', request: orderSchema, reply: z.nullable(stateSchema), timeoutMs: 12_000 };

type Order = z.output<typeof orderSchema>;
type Reply = z.output<typeof stateSchema> | null;
type HostState = z.output<typeof stateSchema> & { readonly host: MonitorId };

export class Rotation {
  readonly #options: RotationOptions;
  readonly #steps: RotationSteps;
  readonly #inOrder = createMutex();
  readonly #order: Caller<Order, Reply>;
  readonly #given = new Map<string, string>();
  #findings: readonly HostFinding[] = [];
  #cancelPoll: Cancel = () => undefined;

  constructor(options: RotationOptions) {
    this.#options = options;
    this.#steps = new RotationSteps(options);
    this.#order = options.channel.serve(ORDER, (order) =>
      this.#inOrder(() => this.#execute(order)).finally(() => this.#refreshFindings()),
    );
  }

  /** Keeps `findings` current. */
  start(): void {
    this.#refreshFindings();
    this.#cancelPoll = this.#options.timers.after(POLL_MS, () => this.start());
  }

  close(): void {
    this.#cancelPoll();
  }

  findings(): readonly HostFinding[] {
    return this.#findings;
  }

  /** Checks all hosts, and changes nothing. Returns the rotation to begin or to take further, or why there is none. */
  async plan({ group, sealed, begins }: RotationRequest): Promise<(Planned & { isResumed: boolean }) | string> {
    const given = sealed === null ? null : this.#unseal(sealed);
    const problem = given === null ? null : whyNotRotatable(given, group === null);
    if (problem !== null) throw new AppError('E_USAGE', `the new value ${problem}`);
    const states = await this.#checkHosts(group);
    const number = Math.max(0, ...states.map((state) => state.number));
    const latest = states.filter((state) => state.number === number);
    const unfinished = latest.find((state) => state.step !== 'finish');
    if (unfinished === undefined) {
      if (!begins) return `no rotation of ${credentialText(group)} is unfinished`;
      const inUse = states.find(({ host }) => host === this.#options.self)?.sealed;
      if (inUse !== undefined && this.#unseal(inUse) === given) return `that is ${credentialText(group)} already`;
      return { group, number: number + 1, ticket: this.#ticketFor(group, given), isResumed: false };
    }
    const hint = `First complete that rotation. Run: ${rotateCommand(group)}`;
    if (given !== null && given !== this.#unseal(unfinished.sealed ?? ''))
      throw new AppError('E_CONFLICT', `${credentialText(group)} is being rotated to another value`, { hint });
    if (!begins && latest.every((state) => state.step === 'add'))
      throw new AppError('E_NOT_READY', 'an interrupted rotation has not put the new password in use yet', { hint });
    return { group, number, ticket: null, isResumed: true };
  }

  /** Takes all hosts through the step. Does nothing if that rotation is over. */
  async advance({ group, number, ticket }: Planned, step: (typeof STEPS)[number]): Promise<void> {
    const states = await this.#checkHosts(group);
    const reached = states.filter((state) => state.number >= number);
    const unfinished = reached.find((state) => state.number === number && state.step !== 'finish');
    if (reached.length > 0 && unfinished === undefined) return;
    const fresh = ticket === null ? randomBytes(32).toString('hex') : this.#given.get(ticket);
    const next = unfinished === undefined ? fresh : this.#unseal(unfinished.sealed ?? '');
    if (next === undefined) {
      const hint = 'Nothing was changed. Repeat the command.';
      throw new AppError(
        'E_ENGINE_OPERATION',
        'the monitor that had the new value stopped before any host had stored it',
        { hint },
      );
    }
    // In the same order on every monitor: of two rotations that begin together, the first host admits only one.
    for (const { host, publicKey } of states)
      await this.#ask(host, { step: 'add', group, number, sealed: this.#seal(next, publicKey) });
    for (const later of LATER_STEPS[step]) {
      // A host that joins later has no keyring, and the old password is about to stop working.
      if (later === 'verify' && group !== null) await this.#options.storePassword(group, next);
      for (const { host } of states) await this.#ask(host, { step: later, group, number });
    }
  }

  /** The hosts that need the credential, sorted. */
  async #checkHosts(group: string | null): Promise<readonly HostState[]> {
    const order = { step: 'check', group, publicKey: this.#options.credentials.publicKey } as const;
    const asked = this.#options
      .hosts()
      .toSorted()
      .map(async (host) => {
        const state = await this.#ask(host, order);
        return state === null ? [] : { host, ...state };
      });
    const states = (await Promise.all(asked)).flat();
    if (states.every(({ user }) => user === states[0]?.user)) return states;
    throw new AppError('E_NOT_ELIGIBLE', `the hosts log in to ${group} as different users`, {
      hint: 'Set the same auth.user in quorate.yaml on every host.',
    });
  }

  #ticketFor(group: string | null, given: string | null): string | null {
    if (given === null && group !== null && this.#options.hasStoredPassword(group)) {
      const hint = 'Nothing was changed. Give the new password with --password-file.';
      throw new AppError(
        'E_USAGE',
        `the cluster holds the password of ${group}, and would never show a generated one`,
        { hint },
      );
    }
    if (given === null) return null;
    const ticket = randomBytes(8).toString('hex');
    this.#given.set(ticket, given);
    for (const old of [...this.#given.keys()].slice(0, -MAX_TICKETS)) this.#given.delete(old);
    return ticket;
  }

  /** Rejects with the host's problem, or if it does not respond. */
  #ask(host: MonitorId, order: Order): Promise<Reply> {
    const { nameOf, refusalOf } = this.#options;
    return this.#order(host, order).catch((cause: unknown) => {
      if (!(cause instanceof AppError)) throw cause;
      const [name, refusal] = [nameOf(host) ?? hostOf(host), refusalOf(host)];
      if (cause.code !== 'E_UNREACHABLE') {
        const hint = 'Fix this, and repeat the command. No host is locked out in the meantime.';
        throw new AppError(cause.code, `on ${name}, ${cause.message}`, { hint, cause });
      }
      const [problem, hint] =
        refusal === null
          ? [
              `the monitor on ${name} is unreachable`,
              `Start it, and repeat the command. If the host is lost for good, first run: ts remove host ${hostOf(host)}`,
            ]
          : [
              `the link to ${name} is refused: ${refusal.problem}`,
              `To fix this, ${refusal.hint}. Then repeat the command.`,
            ];
      throw new AppError('E_NOT_READY', `a rotation needs every host, and ${problem}`, { hint, cause });
    });
  }

  async #execute(order: Order): Promise<Reply> {
    if (order.step === 'check') {
      const found = await this.#steps.check(order.group);
      if (found === null) return null;
      const { number = 0, step = 'finish', next = '' } = found.entry ?? {};
      const value =
        step !== 'finish'
          ? next
          : order.publicKey === this.#options.credentials.publicKey
            ? found.inForce[0]
            : undefined;
      const sealed = value === undefined ? undefined : this.#seal(value, order.publicKey);
      return { publicKey: this.#options.credentials.publicKey, user: found.user, number, step, sealed };
    }
    if (order.step !== 'add') await this.#steps.advance(order, order.step);
    else await this.#steps.add({ group: order.group, number: order.number, next: this.#unseal(order.sealed) });
    return null;
  }

  #seal(value: string, publicKey: string): string {
    return seal(value, publicKey, this.#options.credentials.secrets());
  }

  #unseal(sealed: string): string {
    const value = this.#options.credentials.unseal(sealed);
    if (value !== null) return value;
    throw new AppError('E_BUSY', 'the new value was sealed with another secret, or before this monitor restarted');
  }

  #refreshFindings(): void {
    const findings = this.#steps.findings();
    if (isDeepStrictEqual(findings, this.#findings)) return;
    this.#findings = findings;
    this.#options.onFindings();
  }
}
