import type { Proto, Reply } from '../../../net/resp-codec/reply.js';

/** One connection, as commands see it. */
export interface Client {
  readonly id: number;
  /** `host:port` of both ends: of the client, and of this monitor. */
  readonly address: string;
  readonly localAddress: string;
  /** The sender that limits apply to. */
  readonly sender: string;
  /** Monotonic time. */
  readonly connectedMs: number;
  /** Monotonic time of its latest command. */
  activeMs: number;
  /** Latest command, in lower case, subcommands as `client|list`. */
  lastCommand: string;
  /** As CLIENT SETNAME gave it; empty when it has none. */
  name: string;
  libraryName: string;
  libraryVersion: string;
  proto: Proto;
  /** Whether the client may change things: it has logged in, or needs no login. */
  isTrusted: boolean;
  readonly channels: Set<string>;
  /** Patterns, each with the channels that match it. */
  readonly patterns: Map<string, ReadonlySet<string>>;
  /** Sends an answer. */
  send(reply: Reply): void;
  /** Sends an event when it is the client's turn. */
  tell(message: Buffer): void;
  /** Closes the connection when all answers are sent. Reads nothing more. */
  end(): void;
  /** Closes the connection at once. */
  close(): void;
  /** Closes the connection if it belongs to a stranger that has done nothing useful for too long. */
  checkPatience(nowMs: number): void;
}

/** Whether the client has a subscription. */
export function isSubscriber(client: Client): boolean {
  return client.channels.size + client.patterns.size > 0;
}
