// Sends a server the commands that make it refuse writes, on a new connection and in one packet.

import { connect, type Socket } from 'node:net';
import type { Refusal } from '../../../engines/contract/guard.js';
import { encodeCommand } from '../../../net/resp-codec/request-encoder.js';
import { onEachLine } from '../../../platform/lines.js';
import type { Timers } from '../../../platform/timers.js';

/** Whether the server has confirmed every essential command. Never rejects. */
export async function askToRefuse(
  refusal: Refusal,
  { timers, timeoutMs }: { readonly timers: Timers; readonly timeoutMs: number },
): Promise<boolean> {
  const { commands } = refusal;
  return new Promise<boolean>((resolve) => {
    const socket = open(refusal);
    const cancel = timers.after(timeoutMs + LINGER_MS, () => socket.destroy());
    const last = commands.findLastIndex(({ isEssential }) => isEssential);
    let index = 0;
    onEachLine(socket, (line) => {
      if (commands[index]?.isEssential === true && !line.startsWith('+OK')) resolve(false);
      if (index === last) resolve(true);
      if (++index === commands.length) socket.destroy();
    });
    socket.on('error', () => socket.destroy()).once('close', cancel);
    socket.once('close', () => resolve(false));
    socket.write(Buffer.concat(commands.map(({ words }) => encodeCommand(words))));
  }).catch(() => false);
}

/** The caller has its own timeout, at which a reply may be waiting in the socket. */
const LINGER_MS = 1000;

function open({ address, port, tls }: Refusal): Socket {
  // The kernel refuses a source address that this host has lost, so its next owner is never asked.
  const target = { host: address, port, localAddress: address };
  if (tls === null) return connect(target);
  const { connect: connectTls, checkServerIdentity } = process.getBuiltinModule('node:tls');
  return connectTls({
    ...target,
    ca: tls.ca ?? undefined,
    cert: tls.cert ?? undefined,
    key: tls.key ?? undefined,
    rejectUnauthorized: tls.rejectUnauthorized,
    checkServerIdentity: (_, certificate) => checkServerIdentity(tls.name, certificate),
  });
}
