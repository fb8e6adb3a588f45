// The lease requests that each voter has received, for the checkers that match a grant to its request.

import type { Message, MonitorId } from '../../../sentinel/index.js';

export interface LeaseRequest {
  /** When it arrived, on the world's clock. */
  readonly atMs: number;
  readonly lengthMs: number;
  readonly epoch: number;
}

/** One step may answer several requests, so the latest one is not enough. */
export class LeaseRequests {
  readonly #requests = new Map<string, LeaseRequest>();

  note(voter: MonitorId, from: MonitorId, message: Message, atMs: number): void {
    if (message.kind !== 'heartbeat' || message.lease === null) return;
    const request = { atMs, lengthMs: message.lease.lengthMs, epoch: message.version?.epoch ?? 0 };
    this.#requests.set(`${voter} ${from} ${message.seq}`, request);
  }

  find(voter: MonitorId, from: MonitorId, seq: number): LeaseRequest | undefined {
    return this.#requests.get(`${voter} ${from} ${seq}`);
  }
}
