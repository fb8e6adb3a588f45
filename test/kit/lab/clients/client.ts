// The lab's Redis client process. It writes unique values continuously, and logs each outcome as soon as it is known.

import { openSync, writeSync } from 'node:fs';
import type { Endpoint } from '../../../../tools/local-hosts/free-ports.js';
import { findMaster } from '../../../../tools/local-hosts/writer/master-finder.js';
import { systemTimers as timers } from '../../../../src/platform/timers.js';
import { openClientLink, type ClientLink } from './client-link.js';
import { sharedNowMs, type ClientPlan } from './client-plan.js';

const RETRY_MS = 20;
/** After this long without a reply, the client asks the monitors for the master. */
const STALL_MS = 250;

const plan = JSON.parse(process.argv[2] ?? '') as ClientPlan;
const log = openSync(plan.logFile, 'a');
// The port-blocking fence exempts the monitor's user, and the lab's monitors run as root.
process.setuid?.('nobody');
const finder = plan.server === null ? findMaster({ ...plan, timers, onSwitch: moveTo }) : null;
let link: ClientLink | null = null;
let isLooking = false;
let isEnding = false;
let issued = 0;

process.on('SIGTERM', () => {
  isEnding = true;
  // Closing the connection logs the unanswered writes.
  if (link === null) process.exit(0);
  link.close();
});
lookSoon(0);
const beganMs = sharedNowMs();
tick();

function tick(): void {
  if (link?.isReady() && !isEnding) link.add(issued++);
  if (finder !== null && link !== null && link.pendingMs() > STALL_MS) lookSoon(RETRY_MS);
  if (link !== null && link.pendingMs() > (plan.timeoutMs ?? Number.POSITIVE_INFINITY)) link.close();
  const nowMs = sharedNowMs();
  const nextMs = beganMs + Math.ceil((nowMs - beganMs + 1) / plan.everyMs) * plan.everyMs;
  timers.after(nextMs - nowMs, tick);
}

function lookSoon(afterMs: number): void {
  if (isLooking || isEnding) return;
  isLooking = true;
  timers.after(afterMs, () => {
    void findServer().then((found) => {
      isLooking = false;
      if (!found) lookSoon(RETRY_MS);
    });
  });
}

async function findServer(): Promise<boolean> {
  const master = plan.server ?? (await finder?.ask()) ?? null;
  if (master !== null) moveTo(master);
  return link !== null;
}

function moveTo(server: Endpoint): void {
  if (link?.server.address === server.address || isEnding) return;
  const former = link;
  const name = `${server.address}:${server.port}`;
  const opened = openClientLink({
    server,
    key: plan.key,
    password: plan.password,
    onEnd: (value, sentMs, reply) => note(value, sentMs, reply, name),
    onClosed: () => {
      if (isEnding) process.exit(0);
      if (link !== opened) return;
      link = null;
      lookSoon(RETRY_MS);
    },
  });
  link = opened;
  former?.close();
}

/** One line per write: outcome, value, time sent, time ended, server, and the error code of a refusal. */
function note(value: number, sentMs: number, reply: string | null, server: string): void {
  const outcome = reply === null ? 'unknown' : reply.startsWith('-') ? 'refused' : 'acknowledged';
  const code = outcome === 'refused' ? (reply?.slice(1).split(' ')[0] ?? '') : '';
  const words = [outcome, value, sentMs.toFixed(3), sharedNowMs().toFixed(3), server, code];
  writeSync(log, `${words.join(' ').trimEnd()}\n`);
  if (outcome === 'refused' && finder !== null) lookSoon(RETRY_MS);
}
