// What the hosts tell each other about the cluster configuration: which revision each one runs, what it needs from its
// operator, and whether it could run a proposed document.

import { isDeepStrictEqual } from 'node:util';
import * as z from 'zod/mini';
import { CLUSTER, type MonitorId } from '../../sentinel/index.js';
import { HOST_FINDING_KINDS, type HostFinding } from '../api/config.js';
import { contentSchema, type Content } from '../config/cluster/revision.js';
import type { TopicMessage } from '../net/peers/message-codec.js';
import { within, type Timers } from '../platform/timers.js';
import { countSchema, textSchema } from '../platform/values/schemas.js';

export interface HostReport {
  readonly revision: number;
  readonly findings: readonly HostFinding[];
  /** Its `monitor.admission`, which only root can verify. */
  readonly admission?: string | undefined;
}

export interface HostReportsOptions {
  readonly self: MonitorId;
  readonly send: (to: MonitorId | 'all', message: TopicMessage) => void;
  /** Why this host could not run the document. */
  readonly problemsWith: (content: Content) => readonly string[];
  readonly timers: Timers;
}

const TOPIC = 'cluster';
const MAX_ITEMS = 50;
const MAX_TEXT_LENGTH = 2000;
const MAX_ADMISSION_LENGTH = 65_536;
const CHECK_TIMEOUT_MS = 3000;

const findingSchema = z.object({ kind: z.enum(HOST_FINDING_KINDS), text: textSchema });
const messageSchema = z.discriminatedUnion('kind', [
  z.object({
    kind: z.literal('report'),
    revision: countSchema,
    findings: z.array(findingSchema).check(z.maxLength(MAX_ITEMS)),
    admission: z.optional(z.string().check(z.maxLength(MAX_ADMISSION_LENGTH))),
  }),
  z.object({ kind: z.literal('check'), id: countSchema, content: contentSchema }),
  z.object({
    kind: z.literal('checked'),
    id: countSchema,
    problems: z.array(textSchema).check(z.maxLength(MAX_ITEMS)),
  }),
]);

export class HostReports {
  readonly #options: HostReportsOptions;
  readonly #reports = new Map<MonitorId, HostReport>();
  readonly #checks = new Map<number, { readonly host: MonitorId; readonly resolve: (problems: string[]) => void }>();
  readonly #listeners = new Set<() => void>();
  #lastId = 0;

  constructor(options: HostReportsOptions) {
    this.#options = options;
  }

  /** The latest report of a host, which may have gone since; undefined if it has sent none. */
  of(host: MonitorId): HostReport | undefined {
    return this.#reports.get(host);
  }

  /** Sets this host's report. Returns whether it has changed. */
  publish({ findings, ...rest }: HostReport): boolean {
    const bounded = findings
      .slice(0, MAX_ITEMS)
      .map(({ kind, text }) => ({ kind, text: text.slice(0, MAX_TEXT_LENGTH) }));
    if (isDeepStrictEqual({ ...rest, findings: bounded }, this.of(this.#options.self))) return false;
    this.#note(this.#options.self, { ...rest, findings: bounded });
    this.greet('all');
    return true;
  }

  /** Calls the listener after each report, including those of this host. */
  listen(listener: () => void): void {
    this.#listeners.add(listener);
  }

  greet(peer: MonitorId | 'all'): void {
    const own = this.of(this.#options.self);
    if (own !== undefined) this.#send(peer, { kind: 'report', ...own });
  }

  /** Why another host could not run the document; null if it does not respond in time. */
  check(host: MonitorId, content: Content): Promise<readonly string[] | null> {
    const id = (this.#lastId += 1);
    const work = new Promise<string[] | null>((resolve) => this.#checks.set(id, { host, resolve }));
    this.#send(host, { kind: 'check', id, content });
    const { timers } = this.#options;
    return within({ timers, timeoutMs: CHECK_TIMEOUT_MS, work, onTimeout: () => null }).finally(() =>
      this.#checks.delete(id),
    );
  }

  /** Resolves when these hosts run the revision or a later one, or after the timeout. */
  async awaitRevision(hosts: readonly MonitorId[], revision: number, timeoutMs: number): Promise<void> {
    let listener = (): void => undefined;
    const work = new Promise<void>((resolve) => {
      listener = () => void (hosts.every((host) => (this.of(host)?.revision ?? 0) >= revision) && resolve());
    });
    this.#listeners.add(listener);
    listener();
    await within({ timers: this.#options.timers, timeoutMs, work, onTimeout: () => undefined });
    this.#listeners.delete(listener);
  }

  /** Ignores messages of other topics. */
  receive(from: MonitorId, { topic, body }: TopicMessage): void {
    const message = topic === TOPIC ? messageSchema.safeParse(body).data : undefined;
    if (message?.kind === 'report') {
      const { kind: _, ...report } = message;
      this.#note(from, report);
    }
    if (message?.kind === 'checked' && this.#checks.get(message.id)?.host === from)
      this.#checks.get(message.id)?.resolve(message.problems);
    if (message?.kind !== 'check') return;
    const problems = this.#options.problemsWith(message.content).slice(0, MAX_ITEMS);
    this.#send(from, {
      kind: 'checked',
      id: message.id,
      problems: problems.map((text) => text.slice(0, MAX_TEXT_LENGTH)),
    });
  }

  #note(host: MonitorId, report: HostReport): void {
    this.#reports.set(host, report);
    for (const listener of this.#listeners) listener();
  }

  #send(to: MonitorId | 'all', body: object): void {
    this.#options.send(to, { group: CLUSTER, topic: TOPIC, body });
  }
}
