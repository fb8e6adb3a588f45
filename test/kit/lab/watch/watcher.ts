// The process behind `AddressWatch`. Every few milliseconds it checks whether its host holds the addresses, or asks the
// network who does. It logs each change (time, address, new state, when the previous state was last seen). When it
// queries the network, it also logs every relevant frame (time, when it last ran, address, form, sender).

import { openSync, writeSync } from 'node:fs';
import { networkInterfaces } from 'node:os';
import { openNetworkLink } from '../../../../src/host/virtual-address/own/network-interface.js';
import { createLog } from '../../../../src/platform/log.js';
import { systemTimers as timers } from '../../../../src/platform/timers.js';
import type { WatchPlan } from './holdings.js';
import { queryFrame } from './query-frame.js';
import { sharedNowMs } from '../clients/client-plan.js';
import { formOf } from './frames.js';

/** A longer interval between responses is logged as a gap. */
const GAP_MS = 20;

const plan = JSON.parse(process.argv[2] ?? '') as WatchPlan;
const log = openSync(plan.logFile, 'a');
process.on('SIGTERM', () => process.exit(0));
if (plan.framesFile !== null) listen(openSync(plan.framesFile, 'a'));
else for (const address of plan.addresses) look(address, false, 0);

function look(address: string, was: boolean, lastMs: number): void {
  const beganMs = sharedNowMs();
  const is = ownAddresses().includes(address);
  // This process may pause during a look, so the change lies between the start of the last one and the end of this.
  if (is !== was) note(sharedNowMs(), address, is ? 'here' : 'away', lastMs);
  timers.after(plan.everyMs, () => look(address, is, beganMs));
}

function listen(frames: number): void {
  const owned = createLog({ level: 'error', name: 'watch', onFault: () => undefined });
  const link = openNetworkLink({ interfaceName: 'eth0', timers, log: owned.log });
  let awake = { lastMs: 0, beforeMs: 0 };
  const last = new Map<string, { readonly mac: string; readonly atMs: number }>();
  link.listen((frame) => {
    for (const address of plan.addresses) {
      const heard = formOf(frame, address);
      if (heard === null) continue;
      const atMs = sharedNowMs();
      const sinceMs = awake.beforeMs.toFixed(3);
      writeSync(frames, `${atMs.toFixed(3)} ${sinceMs} ${address} ${heard.form} ${heard.mac}\n`);
      // Only a response proves that a host holds the address; announcements and queries do not.
      if (heard.form !== 'answer') continue;
      const before = last.get(address) ?? { mac: '', atMs: 0 };
      if (heard.mac !== before.mac || atMs - before.atMs > GAP_MS) note(atMs, address, heard.mac, before.atMs);
      last.set(address, { mac: heard.mac, atMs });
    }
  });
  const ask = (): void => {
    // After a pause, Node runs timers before it reads frames, so a frame may be older than the last timer.
    awake = { lastMs: sharedNowMs(), beforeMs: awake.lastMs };
    const mac = link.readState()?.mac;
    const address6 = ownAddresses().find((own) => own.startsWith('fd')) ?? '::';
    for (const address of plan.addresses) if (mac !== undefined) link.sendFrame(queryFrame(address, { mac, address6 }));
    timers.after(plan.everyMs, ask);
  };
  ask();
}

function ownAddresses(): readonly string[] {
  return Object.values(networkInterfaces()).flatMap((list) => (list ?? []).map(({ address }) => address));
}

function note(atMs: number, address: string, text: string, lastMs: number): void {
  writeSync(log, `${atMs.toFixed(3)} ${address} ${text} ${lastMs.toFixed(3)}\n`);
}
