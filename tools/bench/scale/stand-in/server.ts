// One stand-in for a redis-server: the commands that Quorate and redis-sentinel send, and SET. It stores no values.

import { once } from 'node:events';
import { createServer, type Socket } from 'node:net';
import type { Timers } from '../../../../src/platform/timers.js';
import { infoText } from './info.js';
import { newId, Replication, type Entry, type Message } from './replication.js';
import type { Outbox } from './outbox.js';
import { array, bulk, error, integer, OK, takeCommands, type Command } from './wire.js';

export interface StandInOptions {
  readonly address: string;
  readonly port: number;
  /** The host of the initial master; null on that host. */
  readonly master: string | null;
  /** As with redis-managed.conf. */
  readonly startsFenced: boolean;
  readonly timers: Timers;
  readonly outbox: Outbox;
  readonly send: (host: string, message: Message) => void;
  /** Called whenever the server begins or ceases to accept writes. */
  readonly onWritable: (isWritable: boolean) => void;
}

interface Client {
  readonly socket: Socket;
  /** Received but not executed, because writes are paused. */
  readonly waiting: Command[];
  transaction: Command[] | null;
  channel: string | null;
}

const WRITES = new Set(['SET', 'PERSIST', 'PUBLISH']);

export class StandIn {
  readonly #options: StandInOptions;
  readonly #listener = createServer({ noDelay: true }, (socket) => this.#accept(socket));
  readonly #clients = new Set<Client>();
  readonly #replication: Replication;
  readonly #settings: Map<string, string>;
  readonly #runId = newId();
  #cancelPause: (() => void) | null = null;
  #hasData = false;
  #isWritable = false;
  #isKilled = false;

  constructor(options: StandInOptions) {
    this.#options = options;
    this.#settings = new Map([
      ['min-replicas-to-write', options.startsFenced ? '1000000' : '0'],
      ['min-replicas-max-lag', '10'],
      ['repl-diskless-sync', 'yes'],
      ['repl-diskless-sync-delay', '0'],
      ['repl-backlog-ttl', '0'],
      ['replica-priority', '100'],
      ['replica-read-only', 'yes'],
      ['masteruser', ''],
      ['masterauth', ''],
    ]);
    this.#replication = new Replication({
      ...options,
      nowMs: () => options.timers.nowMs(),
      apply: (entry) => this.#apply(entry),
      allowsFullSync: () => this.#number('repl-diskless-sync-delay') === 0,
    });
  }

  async listen(): Promise<void> {
    await once(this.#listener.listen(this.#options.port, this.#options.address), 'listening');
    this.#replication.follow(this.#options.master);
    this.#noteWritable();
  }

  receive(host: string, message: Message): void {
    if (this.#isKilled) return;
    this.#replication.receive(host, message);
    if (message.kind !== 'feed') this.#noteWritable();
  }

  /** Call once a second. */
  tick(): void {
    if (this.#isKilled) return;
    this.#replication.tick();
    this.#noteWritable();
  }

  /** To clients and to the other servers, this looks like the end of a process. */
  kill(): void {
    this.#isKilled = true;
    this.#cancelPause?.();
    this.#listener.close();
    for (const { socket } of this.#clients) socket.destroy();
    this.#replication.disconnect();
    this.#noteWritable();
  }

  #accept(socket: Socket): void {
    const client: Client = { socket, waiting: [], transaction: null, channel: null };
    let unread = '';
    this.#clients.add(client);
    socket.on('error', () => socket.destroy());
    socket.on('close', () => this.#clients.delete(client));
    socket.on('data', (bytes: Buffer) => {
      unread = takeCommands(unread + bytes.toString('latin1'), client.waiting);
      this.#serve(client);
    });
  }

  #serve(client: Client): void {
    for (let [command] = client.waiting; command !== undefined; [command] = client.waiting) {
      if (this.#cancelPause !== null && WRITES.has(command[0] ?? '')) break;
      client.waiting.shift();
      this.#options.outbox.write(client.socket, this.#queueOrRun(client, command));
    }
  }

  #queueOrRun(client: Client, command: Command): string {
    const { transaction } = client;
    if (transaction === null) return this.#run(client, command);
    if (command[0] !== 'EXEC') {
      transaction.push(command);
      return '+QUEUED\r\n';
    }
    client.transaction = null;
    const replies = transaction.map((queued) => this.#run(client, queued, true));
    this.#noteWritable();
    return array(replies);
  }

  #run(client: Client, [name, ...args]: Command, isAtomic = false): string {
    const [first = '', second = ''] = args;
    switch (name) {
      case 'PING':
        return '+PONG\r\n';
      case 'INFO':
        // Only the last of a backlog of repeated requests is answered in full.
        return bulk(
          infoText(args.length === 0 && client.waiting.some(isFullInfo) ? ['replication'] : args, (section) =>
            this.#info(section),
          ),
        );
      case 'SET':
        return this.#refusal() ?? this.#write(['SET'], OK);
      case 'PERSIST':
        return this.#refusal() ?? integer(0);
      case 'PUBLISH':
        return this.#write(['PUBLISH', first, second], integer(this.#subscribers(first).length));
      case 'SUBSCRIBE':
        client.channel = first;
        return array([bulk('subscribe'), bulk(first), integer(1)]);
      case 'MULTI':
        client.transaction = [];
        return OK;
      default: {
        const reply = this.#administer(client, `${name} ${first.toUpperCase()}`, args);
        if (!isAtomic) this.#noteWritable();
        return reply;
      }
    }
  }

  #administer(client: Client, words: string, [first = '', second = '', third = '']: Command): string {
    if (words === 'CONFIG GET') {
      const isAsked = (name: string) => (second.endsWith('*') ? name.startsWith(second.slice(0, -1)) : name === second);
      return array(
        [...this.#settings]
          .filter(([name]) => isAsked(name))
          .flat()
          .map(bulk),
      );
    }
    if (words === 'CLIENT KILL') {
      const isMeant = (other: Client) => other !== client && (other.channel === null ? 'normal' : 'pubsub') === third;
      return integer([...this.#clients].filter(isMeant).map(({ socket }) => socket.destroy()).length);
    }
    if (words === 'CONFIG SET' && this.#settings.has(second)) this.#settings.set(second, third);
    else if (/^(?:REPLICAOF|SLAVEOF) /.test(words)) this.#replication.follow(words.endsWith(' NO') ? null : first);
    else if (words === 'CLIENT PAUSE') this.#pause(Number(second));
    else if (words === 'CLIENT UNPAUSE') this.#pause(0);
    else if (words.startsWith('SHUTDOWN ')) this.kill();
    else if (words !== 'CONFIG REWRITE' && words !== 'CLIENT SETNAME') return error(`ERR unknown command '${words}'`);
    return OK;
  }

  #info(section: string): readonly string[] {
    // Without `process_id`, no monitor can fence one server by killing the process of all.
    if (section === 'server') return ['redis_version:7.0.0', 'redis_mode:standalone', `run_id:${this.#runId}`];
    if (section === 'keyspace') return this.#hasData ? ['db0:keys=1,expires=0,avg_ttl=0'] : [];
    if (section !== 'replication') return [];
    const good = this.#requiredReplicas() === 0 ? [] : [`min_slaves_good_slaves:${this.#goodReplicas()}`];
    return [...this.#replication.info(), ...good];
  }

  #refusal(): string | null {
    if (!this.#replication.isMaster) return error("READONLY You can't write against a read only replica.");
    return this.#goodReplicas() < this.#requiredReplicas()
      ? error('NOREPLICAS Not enough good replicas to write.')
      : null;
  }

  #write(entry: Entry, reply: string): string {
    this.#apply(entry);
    if (this.#replication.isMaster) this.#replication.feed(entry);
    return reply;
  }

  #apply(entry: Entry): void {
    if (entry[0] === 'SET') this.#hasData = true;
    if (entry[0] !== 'PUBLISH') return;
    const message = array(['message', entry[1], entry[2]].map(bulk));
    for (const { socket } of this.#subscribers(entry[1])) this.#options.outbox.deliver(socket, message);
  }

  #subscribers(name: string): readonly Client[] {
    return [...this.#clients].filter(({ channel }) => channel === name);
  }

  #pause(forMs: number): void {
    this.#cancelPause?.();
    this.#cancelPause = forMs === 0 ? null : this.#options.timers.after(forMs, () => this.#pause(0));
    if (forMs > 0) return;
    queueMicrotask(() => {
      for (const client of this.#clients) this.#serve(client);
      this.#noteWritable();
    });
  }

  #noteWritable(): void {
    const isWritable = !this.#isKilled && this.#cancelPause === null && this.#refusal() === null;
    if (isWritable !== this.#isWritable) this.#options.onWritable(isWritable);
    this.#isWritable = isWritable;
  }

  #requiredReplicas(): number {
    return this.#number('min-replicas-max-lag') === 0 ? 0 : this.#number('min-replicas-to-write');
  }

  #goodReplicas(): number {
    return this.#replication.countGoodReplicas(this.#number('min-replicas-max-lag'));
  }

  #number(setting: string): number {
    return Number(this.#settings.get(setting));
  }
}

function isFullInfo(command: Command): boolean {
  return command.length === 1 && command[0] === 'INFO';
}
