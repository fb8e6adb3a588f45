import { openSync, writeSync } from 'node:fs';
import { networkInterfaces } from 'node:os';
import { openNetworkLink } from '../../../../src/host/virtual-address/own/network-interface.js';
import { createLog } from '../../../../src/platform/log.js';
import { systemTimers as timers } from '../../../../src/platform/timers.js';
import type { WatchPlan } from './address-plan.js';
import { askingFrame } from './asking.js';
import { sharedNowMs } from '../clients/client-plan.js';
import { formOf } from './frame-form.js';

/** Answers that come further apart are a gap. */
const GAP_MS = 20;

// Checks every few milliseconds whether its host has certain addresses, or asks the network which host has them. It
// logs each change: the time, the address, the new state, and when the former state was seen last. If it asks the
// network, it also logs every frame about the addresses: the time, when it last ran before, the address, the form, the
// sender.
const plan = JSON.parse(process.argv[2] ?? '') as WatchPlan;
const log = openSync(plan.logFile, 'a');
process.on('SIGTERM', () => process.exit(0));
if (plan.framesFile !== null) listen(openSync(plan.framesFile, 'a'));
else for (const address of plan.addresses) look(address, false, 0);

function look(address: string, was: boolean, lastMs: number): void {
  const atMs = sharedNowMs();
  const is = ownAddresses().includes(address);
  if (is !== was) note(atMs, address, is ? 'here' : 'away', lastMs);
  timers.after(plan.everyMs, () => look(address, is, atMs));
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
      // Only an answer proves that a host has the address. Announcements and questions do not.
      if (heard.form !== 'answer') continue;
      const before = last.get(address) ?? { mac: '', atMs: 0 };
      if (heard.mac !== before.mac || atMs - before.atMs > GAP_MS) note(atMs, address, heard.mac, before.atMs);
      last.set(address, { mac: heard.mac, atMs });
    }
  });
  const ask = (): void => {
    // After a pause Node runs the timers first, and reads frames later. So a frame may be older than the last timer.
    awake = { lastMs: sharedNowMs(), beforeMs: awake.lastMs };
    const mac = link.readState()?.mac;
    const address6 = ownAddresses().find((own) => own.startsWith('fd')) ?? '::';
    for (const address of plan.addresses)
      if (mac !== undefined) link.sendFrame(askingFrame(address, { mac, address6 }));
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
