// What the parts of a monitor exchange with their peers outside the voting core: calls, which get one reply, and reports,
// of which every host knows the latest.

import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod/mini';
import { CLUSTER, hostOf, type MonitorId } from '../../../sentinel/index.js';
import { AppError, ERROR_CODES, errorMessage } from '../../platform/errors.js';
import { within, type Timers } from '../../platform/timers.js';
import type { TopicMessage } from './message-codec.js';

export interface PeerChannelOptions {
  readonly self: MonitorId;
  /** Drops the message if there is no link. */
  readonly send: (to: MonitorId | 'all', message: TopicMessage) => void;
  readonly isLinked: (peer: MonitorId) => boolean;
  /** False for a host that has been removed, or has not been added yet. */
  readonly isHost: (peer: MonitorId) => boolean;
  readonly timers: Timers;
}

/** A call is sent again when its link is replaced, so its handler must be idempotent. */
export interface Procedure<Request, Reply> {
  readonly name: string;
  readonly request: z.ZodMiniType<Request>;
  readonly reply: z.ZodMiniType<Reply>;
  readonly timeoutMs: number;
  /** Whether it also serves peers that are not hosts of the cluster. */
  readonly isOpen?: true;
}

/** Rejects with the handler's AppError, or with E_UNREACHABLE if there is no reply. The host may be this one. */
export type Caller<Request, Reply> = (host: MonitorId, request: Request, timeoutMs?: number) => Promise<Reply>;

const callSchema = z.object({ id: z.int(), name: z.string(), request: z.unknown() });
const replySchema = z.object({
  id: z.int(),
  reply: z.optional(z.unknown()),
  error: z.optional(z.object({ code: z.enum(ERROR_CODES), message: z.string(), hint: z.string() })),
});
type Response = z.output<typeof replySchema>;

interface Pending {
  readonly host: MonitorId;
  readonly message: TopicMessage;
  readonly resolve: (response: Response | null) => void;
}

export class PeerChannel {
  readonly #options: PeerChannelOptions;
  readonly #handlers = new Map<string, (from: MonitorId, request: unknown) => Promise<unknown>>();
  readonly #listeners = new Map<string, (from: MonitorId, group: string, body: unknown) => void>();
  readonly #greeters: ((peer: MonitorId) => void)[] = [];
  readonly #pending = new Map<number, Pending>();
  #lastId = 0;

  constructor(options: PeerChannelOptions) {
    this.#options = options;
    this.subscribe('call', callSchema, (from, _group, call) => void this.#answer(from, call));
    this.subscribe('reply', replySchema, (from, _group, response) => {
      const pending = this.#pending.get(response.id);
      if (pending?.host === from) pending.resolve(response);
    });
  }

  /** Serves the procedure on this host, and returns the function that calls it on any host. */
  serve<Request, Reply>(
    procedure: Procedure<Request, Reply>,
    handle: (request: Request) => Reply | Promise<Reply>,
  ): Caller<Request, Reply> {
    const { self, isHost } = this.#options;
    this.#handlers.set(procedure.name, async (from, request) => {
      if (procedure.isOpen !== true && !isHost(from))
        throw new AppError('E_NOT_MEMBER', `${hostOf(from)} is not a host of the cluster`);
      return handle(procedure.request.parse(request));
    });
    return async (host, request, timeoutMs = procedure.timeoutMs) => {
      if (host === self) return handle(request);
      const response = await this.#call(host, { name: procedure.name, request }, timeoutMs);
      if (response === null) {
        const hint = `Start it, and repeat the command. If the host is lost for good: ts remove host ${hostOf(host)}`;
        throw new AppError('E_UNREACHABLE', `the monitor on ${hostOf(host)} is unreachable`, { hint });
      }
      if (response.error !== undefined) throw new AppError(response.error.code, response.error.message, response.error);
      const { success, data } = procedure.reply.safeParse(response.reply);
      if (success) return data;
      throw new AppError('E_BAD_ANSWER', `the monitor on ${hostOf(host)} has sent an invalid reply`);
    };
  }

  /** With `forgetsOnLink`, a new link discards what that peer has reported, because it may have lost its disk. */
  reports<Report>(topic: string, schema: z.ZodMiniType<Report>, { forgetsOnLink = false } = {}): Reports<Report> {
    const send = this.subscribe(topic, schema, (from, group, report) => reports.note(from, report, group));
    const reports = new Reports<Report>(this.#options.self, (group, report) => send('all', group, report));
    this.onLinked((peer) => {
      if (forgetsOnLink) reports.forget(peer);
      for (const [group, report] of reports.allOf(this.#options.self)) send(peer, group, report);
    });
    return reports;
  }

  /** For messages that are neither calls nor reports. Invalid ones are dropped. Returns the function that sends one. */
  subscribe<Body>(
    topic: string,
    schema: z.ZodMiniType<Body>,
    listener: (from: MonitorId, group: string, body: Body) => void,
  ): (to: MonitorId | 'all', group: string, body: Body) => void {
    this.#listeners.set(topic, (from, group, body) => {
      const { success, data } = schema.safeParse(body);
      if (success) listener(from, group, data);
    });
    return (to, group, body) => this.#options.send(to, { group, topic, body });
  }

  onLinked(greet: (peer: MonitorId) => void): void {
    this.#greeters.push(greet);
  }

  receive(from: MonitorId, { group, topic, body }: TopicMessage): void {
    this.#listeners.get(topic)?.(from, group, body);
  }

  /** Call when a link is established, replaced or lost. */
  noteLink(peer: MonitorId, isLinked: boolean): void {
    for (const { host, message, resolve } of this.#pending.values()) {
      if (host === peer && isLinked) this.#options.send(peer, message);
      else if (host === peer) resolve(null);
    }
    if (isLinked) for (const greet of this.#greeters) greet(peer);
  }

  async #call(host: MonitorId, call: object, timeoutMs: number): Promise<Response | null> {
    const { send, isLinked, timers } = this.#options;
    if (!isLinked(host)) return null;
    const id = (this.#lastId += 1);
    const message = { group: CLUSTER, topic: 'call', body: { id, ...call } };
    const work = new Promise<Response | null>((resolve) => this.#pending.set(id, { host, message, resolve }));
    send(host, message);
    return within({ timers, timeoutMs, work, onTimeout: () => null }).finally(() => this.#pending.delete(id));
  }

  async #answer(from: MonitorId, { id, name, request }: z.output<typeof callSchema>): Promise<void> {
    const unknown = () => Promise.reject(new AppError('E_STARTING', `this monitor does not serve ${name}`));
    const outcome = await (this.#handlers.get(name) ?? unknown)(from, request).then(
      (reply) => ({ reply }),
      (error: unknown) => {
        const { code, hint } = error instanceof AppError ? error : ({ code: 'E_INTERNAL', hint: '' } as const);
        return { error: { code, message: errorMessage(error), hint } };
      },
    );
    this.#options.send(from, { group: CLUSTER, topic: 'reply', body: { id, ...outcome } });
  }
}

/** The latest report of each host on one topic: one for the cluster, or one for each group. */
export class Reports<Report> {
  readonly #self: MonitorId;
  readonly #broadcast: (group: string, report: Report) => void;
  readonly #byHost = new Map<MonitorId, Map<string, Report>>();
  readonly #listeners = new Set<(host: MonitorId, report: Report) => void>();

  constructor(self: MonitorId, broadcast: (group: string, report: Report) => void) {
    this.#self = self;
    this.#broadcast = broadcast;
  }

  /** The host may have gone since. Undefined if it has sent none. */
  of(host: MonitorId, group: string = CLUSTER): Report | undefined {
    return this.#byHost.get(host)?.get(group);
  }

  /** By group. */
  allOf(host: MonitorId): ReadonlyMap<string, Report> {
    return this.#byHost.get(host) ?? new Map();
  }

  /** Each host's report for the cluster. */
  byHost(): ReadonlyMap<MonitorId, Report> {
    const found = [...this.#byHost.keys()].map((host) => [host, this.of(host)] as const);
    return new Map(found.flatMap(([host, report]) => (report === undefined ? [] : [[host, report]])));
  }

  /** Sets this host's report, which must not be modified afterwards. Returns whether it has changed. */
  publish(report: Report, group: string = CLUSTER): boolean {
    if (isDeepStrictEqual(report, this.of(this.#self, group))) return false;
    this.note(this.#self, report, group);
    this.#broadcast(group, report);
    return true;
  }

  /** Calls the listener after each report, including those of this host. Returns the unsubscribe function. */
  listen(listener: (host: MonitorId, report: Report) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** For the channel. */
  note(host: MonitorId, report: Report, group: string): void {
    this.#byHost.set(host, (this.#byHost.get(host) ?? new Map<string, Report>()).set(group, report));
    for (const listener of this.#listeners) listener(host, report);
  }

  /** For the channel. */
  forget(host: MonitorId): void {
    this.#byHost.delete(host);
  }
}
