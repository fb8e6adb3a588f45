// Sends changes of the cluster configuration to the lab's monitors, and checks all that they say about its revisions.

import type { ConfigChangeDocument, ConfigDocument } from '../../../../src/api/config.js';
import { digestOf, signRequest } from '../../../../src/api/signature.js';
import { PORTS } from '../../../../tools/local-hosts/free-ports.js';
import { getDocument, send } from '../hosts/host-sockets.js';
import type { LabHost } from '../hosts/lab-host.js';
import { LAB_SECRET } from '../hosts/monitor-program.js';
import type { RandomChange } from './random-change.js';

/** `stored`, `unchanged`, `no response`, or an error code. */
export type ChangeOutcome = string;

/** After these, the change may still take effect. */
const UNDECIDED = ['E_TIMEOUT', 'no response'];
const REFUSED = ['unchanged', 'E_CONFIG', 'E_CONFLICT', 'E_UNSAFE', 'E_NO_QUORUM', 'E_BUSY', 'E_NO_MASTER'];
const CHANGE_TIMEOUT_MS = 20_000;

export class ChangeLog {
  readonly requests: {
    readonly reason: string;
    readonly kind: string;
    outcome: ChangeOutcome;
    text: string;
    tookMs: number;
  }[] = [];
  readonly #conflicts = new Set<string>();
  /** By revision, according to the first monitor that told. */
  readonly #digests = new Map<number, string>();
  readonly #reasons = new Map<number, string>();

  count(outcome: ChangeOutcome): number {
    return this.requests.filter((request) => request.outcome === outcome).length;
  }

  /** Rejects if the monitor does not respond. */
  async read(host: LabHost): Promise<ConfigDocument> {
    const document = (await getDocument(host.socket('http'), '/api/v1/config')) as ConfigDocument;
    this.#note(this.#digests, document.revision, configurationDigest(document));
    for (const { revision, reason } of document.history) this.#note(this.#reasons, revision, reason);
    return document;
  }

  /** Never rejects. */
  async apply(host: LabHost, base: number, { kind, configuration, force }: RandomChange): Promise<void> {
    const request = { reason: `change ${this.requests.length + 1}`, kind, outcome: 'no response', text: '', tookMs: 0 };
    this.requests.push(request);
    const body = { base_revision: base, configuration, force, reason: request.reason };
    const sinceMs = performance.now();
    const response = await post(host, '/api/v1/config/apply', JSON.stringify(body)).catch(() => null);
    request.tookMs = performance.now() - sinceMs;
    if (response === null) return;
    request.text = response.text;
    if (response.status !== 200) return void (request.outcome = JSON.parse(response.text).error.code);
    const { changes, revision } = JSON.parse(response.text) as ConfigChangeDocument;
    request.outcome = changes.length === 0 ? 'unchanged' : 'stored';
    if (changes.length > 0) this.#note(this.#reasons, revision, request.reason);
  }

  /** Call after reading the final revision. */
  violations(finalRevision: number): readonly string[] {
    const reasons = [...this.#reasons.values()];
    const ofRequests = this.requests.flatMap(({ reason, kind, outcome, text }) => {
      const times = reasons.filter((each) => each === reason).length;
      if (![...REFUSED, ...UNDECIDED, 'stored'].includes(outcome)) return `${reason} (${kind}) failed: ${text}`;
      const isRight = UNDECIDED.includes(outcome) ? times <= 1 : times === Number(outcome === 'stored');
      return isRight ? [] : `${reason} (${kind}) is in ${times} revisions, but the response was ${text}`;
    });
    const highest = Math.max(...this.#reasons.keys());
    return [...this.#conflicts, ...ofRequests, ...(highest === finalRevision ? [] : [`revision ${highest} was lost`])];
  }

  #note(known: Map<number, string>, revision: number, value: string): void {
    if (!known.has(revision)) known.set(revision, value);
    if (known.get(revision) !== value)
      this.#conflicts.add(`revision ${revision} is ${known.get(revision)} and ${value}`);
  }
}

export function configurationDigest({ configuration }: ConfigDocument): string {
  return digestOf(JSON.stringify(configuration)).slice(0, 16);
}

async function post(host: LabHost, path: string, payload: string): ReturnType<typeof send> {
  const socketPath = host.socket('http');
  const { nonce } = (await getDocument(socketPath, '/api/v1/nonce')) as { nonce: string };
  const monitor = `${host.address}:${PORTS.http}`;
  const signed = { method: 'POST', path, monitor, nonce, user: 'lab', digest: digestOf(payload) };
  const headers = { Authorization: signRequest(signed, [LAB_SECRET]), 'Content-Type': 'application/json' };
  return send({ socketPath, method: 'POST', path, headers, timeout: CHANGE_TIMEOUT_MS }, payload);
}
