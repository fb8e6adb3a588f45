// Models `bin/quorate-block`: the port blocks and the packet filter watchdog of one host.

import type { CoprocessPool, LineCoprocess } from '../../../src/platform/processes/coprocess.js';
import type { ModelServer } from '../model/model-server.js';
import type { SimulatedProcess } from './process.js';
import type { Servers } from './servers.js';

const REQUEST_MS = 1;

/** A model server starts fenced, which is how the monitors see a real one that has started closed. */
const NO_GATE: LineCoprocess = {
  ask: () => Promise.resolve({ isAnswered: true, line: 'skipped the simulator has no sockets' }),
  close: () => Promise.resolve(),
};

/** Guards every port, and finds each server opened already. */
const OPEN_GATE: LineCoprocess = {
  ask: (request) => {
    const [verb, ...ports] = request.split(' ');
    return Promise.resolve({
      isAnswered: true,
      line: verb === 'retain' ? 'done ' : ports.map(() => 'done open').join('\t'),
    });
  },
  close: () => Promise.resolve(),
};

/** The programs of one monitor. Their effects outlast it, as those in the kernel do. Uptime is the virtual time. */
export function openPrograms(owner: SimulatedProcess, servers: Servers): CoprocessPool {
  const filter: LineCoprocess = {
    ask: (request) => owner.call(REQUEST_MS, () => ({ isAnswered: true, line: answer(owner.n, servers, request) })),
    close: () => Promise.resolve(),
  };
  return (name) => {
    if (name === 'quorate-gate') return servers.hasGate ? OPEN_GATE : NO_GATE;
    if (name !== 'quorate-block') throw new Error(`the simulator has no model of ${name}`);
    return filter;
  };
}

/** The reply of the program on host `n` to one request line. */
export function answer(n: number, servers: Servers, request: string): string {
  const [verb = '', ...words] = request.split(' ');
  const local = servers.all().filter((server) => server.n === n);
  if (verb === 'list') return `done ${local.flatMap(({ id, isBlocked }) => (isBlocked ? id : [])).join(' ')}`;
  if (verb === 'retain') {
    for (const server of local) if (!words.includes(server.id)) server.passesUntilMs = Number.POSITIVE_INFINITY;
    return 'done ';
  }
  const results = words.flatMap((word, index) => {
    if (!word.includes(':')) return [];
    const seconds = words.slice(index).find((each) => !each.includes(':'));
    const server = local.find(({ id }) => id === word);
    return server === undefined ? 'done ' : apply(servers, server, { verb, untilMs: 1000 * Number(seconds) });
  });
  return results.join('\t');
}

function apply(servers: Servers, server: ModelServer, { verb, untilMs }: { verb: string; untilMs: number }): string {
  switch (verb) {
    case 'block':
    case 'unblock':
      server.isBlocked = verb === 'block';
      return 'done ';
    case 'renew':
    case 'disarm':
      server.passesUntilMs = verb === 'renew' ? untilMs : Number.POSITIVE_INFINITY;
      return 'done ';
    case 'admit':
      servers.admittedUntilMs.set(server.id, untilMs);
      return server.now < server.passesUntilMs ? 'done ' : 'done expired';
    default:
      throw new Error(`quorate-block has no request "${verb}"`);
  }
}
