// The child process that sends the fuzzer's input, so that generating it does not distort the measurements.

import { connect } from 'node:net';
import { randomOf } from '../random.js';
import { drawPayload, type Credentials, type Payload } from './inputs.js';

/** Passed as JSON in the only argument. */
export interface SenderPlan extends Credentials {
  readonly seed: number;
  readonly inputs: number;
  readonly address: string;
  readonly ports: Readonly<Record<Payload['port'], number>>;
}

/** Inputs sent to each port. Printed every second and on exit. */
export type Sent = Readonly<Record<Payload['port'], number>>;

/** Concurrent connections, and distinct source addresses. */
const WORKERS = 10;
const SENDERS = 200;
/** A connection is abandoned after this long without activity. */
const SILENCE_MS = 2000;
const REPORT_EVERY_MS = 1000;

const plan = JSON.parse(process.argv[2] ?? '{}') as SenderPlan;
const random = randomOf(plan.seed);
const sent = { RESP: 0, HTTP: 0 };
const report = (): void => void process.stdout.write(`${JSON.stringify(sent satisfies Sent)}\n`);
const reporting = setInterval(report, REPORT_EVERY_MS);
await Promise.all(Array.from({ length: WORKERS }, work));
clearInterval(reporting);
report();

async function work(): Promise<void> {
  while (sent.RESP + sent.HTTP < plan.inputs) {
    const payload = drawPayload(random, plan);
    sent[payload.port] += payload.inputs;
    await send(payload, `127.71.50.${1 + random.roll(SENDERS)}`);
  }
}

/** Resolves when the monitor closes the connection or falls silent. */
function send({ port, bytes }: Payload, localAddress: string): Promise<void> {
  return new Promise((resolve) => {
    const target = { host: plan.address, port: plan.ports[port], localAddress };
    const socket = connect({ ...target, onread: { buffer: Buffer.alloc(16_384), callback: () => true } });
    socket.setTimeout(SILENCE_MS, () => socket.destroy());
    socket.on('error', () => undefined);
    socket.on('close', () => resolve());
    socket.on('connect', () => socket.end(bytes));
  });
}
