// The stand-in servers of one host. They replicate over one connection to each other host, so that a partition or the
// end of the process affects them as it would real servers.

import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import split from 'split2';
import type { Timers } from '../../../../src/platform/timers.js';
import { Outbox } from './outbox.js';
import type { Message } from './replication.js';
import { StandIn } from './server.js';

export interface StandInPlan {
  readonly address: string;
  readonly ports: readonly number[];
  /** The same on all hosts. */
  readonly replicationPort: number;
  /** The host of the initial masters; null on that host. */
  readonly master: string | null;
  readonly startsFenced: boolean;
  /** How long messages to a subscriber are collected. Default: 0. */
  readonly holdMs?: number;
}

export interface StandInHostOptions extends StandInPlan {
  readonly timers: Timers;
  readonly onWritable: (port: number, isWritable: boolean) => void;
}

export async function startStandIns(options: StandInHostOptions): Promise<{ close(): void }> {
  const { address, ports, replicationPort, timers, onWritable } = options;
  const servers = new Map<number, StandIn>();
  const [outgoing, incoming] = [new Map<string, Socket>(), new Set<Socket>()];
  const dial = (host: string): Socket => {
    const socket = connect({ host, port: replicationPort, localAddress: address, noDelay: true });
    outgoing.set(host, socket);
    return socket.on('error', () => socket.destroy()).on('close', () => outgoing.delete(host));
  };
  const outbox = new Outbox(timers, options.holdMs ?? 0);
  const listener = createServer((socket) => {
    const host = socket.remoteAddress ?? '';
    incoming.add(socket);
    socket.on('error', () => socket.destroy());
    socket.on('close', () => {
      incoming.delete(socket);
      for (const server of servers.values())
        for (const kind of ['drop', 'leave'] as const) server.receive(host, { kind });
    });
    socket.pipe(split()).on('data', (line: string) => {
      const [port, message] = JSON.parse(line) as [number, Message];
      servers.get(port)?.receive(host, message);
    });
  });
  await once(listener.listen(replicationPort, address), 'listening');
  for (const port of ports) {
    const server = new StandIn({
      ...options,
      port,
      outbox,
      send: (host, message) => outbox.write(outgoing.get(host) ?? dial(host), `${JSON.stringify([port, message])}\n`),
      onWritable: (isWritable) => onWritable(port, isWritable),
    });
    servers.set(port, server);
    await server.listen();
  }
  const tick = (): void => {
    for (const server of servers.values()) server.tick();
    cancel = timers.after(1000, tick);
  };
  let cancel = timers.after(1000, tick);
  return {
    close: () => {
      cancel();
      listener.close();
      for (const server of servers.values()) server.kill();
      for (const socket of [...outgoing.values(), ...incoming]) socket.destroy();
    },
  };
}
