// The process behind `MoverClient`. Each input line is a command, and gets one line in response.

import { connect, createServer, type Socket } from 'node:net';
import { createInterface } from 'node:readline';
import type { VirtualAddress } from '../../../../src/config/config.js';
import { announcementsOf } from '../../../../src/host/virtual-address/own/frames.js';
import { openNetworkLink } from '../../../../src/host/virtual-address/own/network-interface.js';
import { QuorateMover } from '../../../../src/host/virtual-address/own/quorate-mover.js';
import { createLog } from '../../../../src/platform/log.js';
import { systemTimers as timers } from '../../../../src/platform/timers.js';
import { SOON_MS } from '../../soon.js';
import { FLOOD_LANES, type MoverCommand } from './mover-client.js';

const addresses = JSON.parse(process.argv[2] ?? '') as readonly VirtualAddress[];
const { log } = createLog({ level: 'error', name: 'mover', onFault: () => undefined });
const findings: string[] = [];
const connections: Socket[] = [];
const ENOUGH_CONNECTIONS = 200;
const MAX_CONNECTIONS = 5000;
const mover = new QuorateMover({
  overridesConflicts: false,
  addresses,
  hosts: [],
  timers,
  log,
  onFinding: ({ kind, text }) => findings.push(`${kind}: ${text}`),
  onWarning: (text) => findings.push(`warning: ${text}`),
});
await mover.start();
answer({ isReady: true });
createInterface({ input: process.stdin }).on('line', (line) => {
  void carryOut(JSON.parse(line) as MoverCommand).then(answer);
});

async function carryOut(request: MoverCommand): Promise<unknown> {
  switch (request.do) {
    case 'claim':
      return mover.claim(timers.nowMs() + request.forMs, SOON_MS);
    case 'prepare':
      return mover.prepare() ?? null;
    case 'release':
      return mover.release(SOON_MS);
    case 'report':
      return mover.report();
    case 'findings':
      return findings;
    case 'serve':
      return new Promise((resolve) =>
        createServer((socket) => socket.on('error', () => undefined)).listen(7000, () => resolve(true)),
      );
    case 'flood':
      return flood(request.address);
    case 'left':
      return connections.filter((socket) => !socket.destroyed && !socket.connecting).length;
    case 'connect':
      return idleConnection(request.address);
    case 'announce':
      return announce(request.address);
  }
}

/** Opens idle connections as fast as possible. */
function flood(address: string): Promise<boolean> {
  return new Promise((resolve) => {
    const open = (): void => {
      if (connections.length >= MAX_CONNECTIONS) return;
      const socket = connect(7000, address, open);
      socket.on('error', () => undefined);
      connections.push(socket);
      if (connections.length === ENOUGH_CONNECTIONS) resolve(true);
    };
    for (let n = 0; n < FLOOD_LANES; n++) open();
  });
}

/** Opens a connection, sends nothing on it, and returns how it ended. */
function idleConnection(address: string): Promise<string> {
  return new Promise((resolve) => {
    const socket = connect(7000, address, () => answer({ isConnected: true }));
    socket.on('error', (error: NodeJS.ErrnoException) => resolve(error.code ?? error.message));
    socket.on('end', () => resolve('end'));
  });
}

async function announce(address: string): Promise<boolean> {
  const link = openNetworkLink({ interfaceName: 'eth0', timers, log });
  const mac = link.readState()?.mac ?? Buffer.alloc(6);
  for (const frame of announcementsOf(address, mac)) link.sendFrame(frame);
  // The program works in order, so its answer shows that it has sent the frames.
  await link.kernel.list(SOON_MS);
  await link.close();
  return true;
}

function answer(value: unknown): void {
  process.stdout.write(`${JSON.stringify(value)}\n`);
}
