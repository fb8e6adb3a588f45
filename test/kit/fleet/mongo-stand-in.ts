// A fake three-member replica set that speaks MongoDB's wire protocol. It has no data, and elects instantly.

import { once } from 'node:events';
import { createServer, type Server, type Socket } from 'node:net';
import { BSON, type Document } from 'mongodb';

const OP = { reply: 1, query: 2004, message: 2013 };

export class MongoStandIn {
  /** A test may change these. */
  readonly states = ['PRIMARY', 'SECONDARY', 'SECONDARY'];
  readonly lagSeconds = [0, 0, 0];
  /** The command that a member rejects, and with which error. */
  readonly rejections = new Map<number, { readonly command: string; readonly codeName: string }>();
  /** The member whose heartbeats fail, and their target. */
  cut: readonly [from: number, to: number] | null = null;
  readonly #hosts: readonly string[];
  readonly #servers = new Map<number, { server: Server; sockets: Set<Socket> }>();
  readonly #frozen = new Set<number>();
  #config: Document;
  #term = 1;

  constructor(hosts: readonly string[]) {
    this.#hosts = hosts;
    const members = hosts.map((host, _id) => ({ _id, host: `${host}:27017`, votes: 1, priority: 1 }));
    this.#config = { _id: 'rs0', version: 1, members };
  }

  async start(n: number): Promise<void> {
    if (this.#servers.has(n)) return;
    const sockets = new Set<Socket>();
    const server = createServer((socket) => (sockets.add(socket), this.#serve(socket, n - 1)));
    await once(server.listen(27_017, this.#hosts[n - 1]), 'listening');
    this.#servers.set(n, { server, sockets });
    if (this.states[n - 1] === DOWN) this.states[n - 1] = 'SECONDARY';
    this.#elect();
  }

  kill(n: number): void {
    const { server, sockets = [] } = this.#servers.get(n) ?? {};
    server?.close();
    for (const socket of sockets) socket.destroy();
    this.#servers.delete(n);
    this.states[n - 1] = DOWN;
    this.#elect();
  }

  #elect(leaving = -1): void {
    const priority = (place: number): number => this.#config['members'][place].priority;
    const primary = this.states.indexOf('PRIMARY');
    const fit = [0, 1, 2].filter(
      (place) => this.states[place] === 'SECONDARY' && place !== leaving && !this.#frozen.has(place),
    );
    const [best] = fit.toSorted((a, b) => priority(b) - priority(a));
    const hasMajority = this.states.filter((state) => state !== DOWN).length >= 2;
    if (hasMajority && (best === undefined || (primary >= 0 && priority(primary) >= priority(best)))) return;
    if (primary >= 0) this.states[primary] = 'SECONDARY';
    if (hasMajority && best !== undefined) [this.states[best], this.#term] = ['PRIMARY', this.#term + 1];
  }

  #serve(socket: Socket, place: number): void {
    let bytes = Buffer.alloc(0);
    socket
      .on('error', () => undefined)
      .on('data', (piece: Buffer) => {
        bytes = Buffer.concat([bytes, piece]);
        while (bytes.length >= 16 && bytes.length >= bytes.readInt32LE()) {
          const isQuery = bytes.readInt32LE(12) === OP.query;
          if (!isQuery && bytes.readInt32LE(12) !== OP.message) return void socket.destroy();
          const at = isQuery ? bytes.indexOf(0, 20) + 9 : 21;
          const body = BSON.serialize({
            ok: 1,
            ...this.#answer(BSON.deserialize(bytes.subarray(at, at + bytes.readInt32LE(at))), place),
          });
          const head = Buffer.alloc(isQuery ? 36 : 21);
          head.writeInt32LE(head.length + body.length);
          head.writeInt32LE(bytes.readInt32LE(4), 8);
          head.writeInt32LE(isQuery ? OP.reply : OP.message, 12);
          if (isQuery) head.writeInt32LE(1, 32);
          socket.write(Buffer.concat([head, body]));
          bytes = bytes.subarray(bytes.readInt32LE());
        }
      });
  }

  #answer(command: Document, place: number): Document {
    const [name = ''] = Object.keys(command);
    const isPrimary = this.states[place] === 'PRIMARY';
    if (/^(?:hello|ismaster)$/i.test(name))
      return {
        ismaster: isPrimary,
        secondary: this.states[place] === 'SECONDARY',
        primary: `${this.#hosts[this.states.indexOf('PRIMARY')]}:27017`,
        setName: 'rs0',
        setVersion: this.#config['version'],
        minWireVersion: 0,
        maxWireVersion: 21,
      };
    const { command: rejected, codeName } = this.rejections.get(place + 1) ?? {};
    if (name === rejected) return { ok: 0, code: 1, codeName, errmsg: `${name} has failed` };
    if (name === 'replSetGetStatus') return { set: 'rs0', term: this.#term, members: this.#members(place) };
    if (name === 'replSetGetConfig') return { config: this.#config };
    if (name === 'find')
      return { cursor: { id: 0, firstBatch: [{ wall: new Date(command['sort'].$natural * -1800_000) }] } };
    if (name === 'saslStart')
      return { ok: 0, code: 18, codeName: 'AuthenticationFailed', errmsg: 'Authentication failed.' };
    if (name === 'replSetMaintenance') this.states[place] = command[name] ? 'RECOVERING' : 'SECONDARY';
    if (name === 'replSetFreeze') this.#frozen[command[name] > 0 ? 'add' : 'delete'](place);
    if (!/^replSet(?:StepDown|Reconfig)$/.test(name)) return {};
    if (!isPrimary) return { ok: 0, code: 10_107, codeName: 'NotWritablePrimary', errmsg: 'not primary' };
    if (name === 'replSetReconfig') this.#config = command[name];
    else this.states[place] = 'SECONDARY';
    this.#elect(name === 'replSetStepDown' ? place : -1);
    return {};
  }

  #members(own: number): readonly Document[] {
    return this.#hosts.map((host, place) => ({
      name: `${host}:27017`,
      ...(this.states[place] === DOWN || this.cut?.join() === [own + 1, place + 1].join()
        ? { stateStr: DOWN, health: 0 }
        : { stateStr: this.states[place], health: 1 }),
      optimeDate: new Date(1e12 - 1000 * (this.lagSeconds[place] ?? 0)),
      configVersion: this.#config['version'],
      ...(place === own ? { self: true } : {}),
    }));
  }
}

const DOWN = '(not reachable/healthy)';
