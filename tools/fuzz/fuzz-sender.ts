import { connect } from 'node:net';
import { randomOf } from '../soak/faults.js';
import { drawPiece, type Piece } from './fuzz-inputs.js';

/** The argument of this program, as JSON. */
export interface SenderPlan {
  readonly seed: number;
  readonly inputs: number;
  readonly address: string;
  readonly ports: Readonly<Record<Piece['port'], number>>;
  readonly password: string;
}

/** How many inputs were sent to each port. The program prints this every second and at the end. */
export type Sent = Readonly<Record<Piece['port'], number>>;

/** The number of connections at the same time, and the number of addresses that they come from. */
const WORKERS = 10;
const SENDERS = 200;
/** If there is no answer and no end for this time, the next connection is opened. */
const SILENCE_MS = 2000;
const TELL_EVERY_MS = 1000;

const plan = JSON.parse(process.argv[2] ?? '{}') as SenderPlan;
const random = randomOf(plan.seed);
const sent = { RESP: 0, HTTP: 0 };
const tell = (): void => void process.stdout.write(`${JSON.stringify(sent satisfies Sent)}\n`);
const telling = setInterval(tell, TELL_EVERY_MS);
await Promise.all(Array.from({ length: WORKERS }, work));
clearInterval(telling);
tell();

async function work(): Promise<void> {
  while (sent.RESP + sent.HTTP < plan.inputs) {
    const piece = drawPiece(random, plan.password);
    sent[piece.port] += piece.inputs;
    await send(piece, `127.71.50.${1 + random.roll(SENDERS)}`);
  }
}

/** Resolves when the monitor has closed the connection, or sends nothing more. */
function send({ port, bytes }: Piece, localAddress: string): Promise<void> {
  return new Promise((resolve) => {
    const target = { host: plan.address, port: plan.ports[port], localAddress };
    const socket = connect({ ...target, onread: { buffer: Buffer.alloc(16_384), callback: () => true } });
    socket.setTimeout(SILENCE_MS, () => socket.destroy());
    socket.on('error', () => undefined);
    socket.on('close', () => resolve());
    socket.on('connect', () => socket.end(bytes));
  });
}
