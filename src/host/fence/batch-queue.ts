// Combines the requests of many servers to a privileged program, so that they share one message and one transaction.

import type { ServerId } from '../../../sentinel/index.js';
import { errorMessage } from '../../platform/errors.js';
import { failed, type FenceOutcome } from './method.js';

interface BatchedRequest {
  /** Only requests of the same kind are combined. */
  readonly kind: string;
  readonly server: ServerId;
}

/** Returns the outcomes in the order of the requests. */
type SendBatch<Request extends BatchedRequest> = (
  kind: Request['kind'],
  requests: readonly Request[],
) => Promise<readonly FenceOutcome[]>;

interface Entry<Request> {
  readonly request: Request;
  readonly settle: (outcome: FenceOutcome) => void;
}

/** The most servers that `quorate-block` accepts in one request. */
export const MAX_BATCH = 1000;

/**
 * One batch is in flight at a time, and no request waits for a timer: a batch consists of what was added by the same
 * synchronous code, or while the previous one was in flight. The requests for one server keep their order.
 */
export class BatchQueue<Request extends BatchedRequest> {
  readonly #urgent: Request['kind'];
  readonly #send: SendBatch<Request>;
  #waiting: Entry<Request>[] = [];
  #isSending = false;

  /** Requests of the kind `urgent` overtake those of other servers. */
  constructor(urgent: Request['kind'], send: SendBatch<Request>) {
    this.#urgent = urgent;
    this.#send = send;
  }

  /** Never rejects. */
  add(request: Request): Promise<FenceOutcome> {
    if (!this.#isSending) queueMicrotask(() => void this.#sendAll());
    this.#isSending = true;
    return new Promise((settle) => void this.#waiting.push({ request, settle }));
  }

  async #sendAll(): Promise<void> {
    for (let [oldest] = this.#waiting; oldest !== undefined; [oldest] = this.#waiting) {
      const urgent = this.#take(this.#urgent);
      const kind = urgent.length > 0 ? this.#urgent : oldest.request.kind;
      const batch = urgent.length > 0 ? urgent : this.#take(kind);
      const requests = batch.map(({ request }) => request);
      const outcomes = await this.#send(kind, requests).catch((error: unknown) =>
        requests.map(() => failed(`internal error: ${errorMessage(error)}`)),
      );
      batch.forEach(({ settle }, index) => settle(outcomes[index] ?? failed('no result')));
    }
    this.#isSending = false;
  }

  /** Removes the requests of this kind that are the next for their server. */
  #take(kind: Request['kind']): readonly Entry<Request>[] {
    const seen = new Set<ServerId>();
    const taken: Entry<Request>[] = [];
    const left: Entry<Request>[] = [];
    for (const entry of this.#waiting) {
      const { request } = entry;
      (request.kind === kind && taken.length < MAX_BATCH && !seen.has(request.server) ? taken : left).push(entry);
      seen.add(request.server);
    }
    this.#waiting = left;
    return taken;
  }
}
