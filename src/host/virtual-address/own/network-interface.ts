// Access to one network interface: its state, raw frames, addresses and address watchdog.

import { isOwnAddress, ownInterfaces } from '../../../platform/endpoint/own-address.js';
import type { Log } from '../../../platform/log.js';
import type { Timers } from '../../../platform/timers.js';
import { createKernel, type Kernel } from '../netlink/kernel.js';
import { removeRequest, type AddressChange, type Binding } from '../netlink/address-message.js';
import { isLocalMac, readLinkState, type LinkState } from '../../../platform/endpoint/link-state.js';
import { uptimeAfter } from '../../../platform/processes/uptime.js';
import { WireProgram } from '../netlink/wire-program.js';

export interface NetworkLinkOptions {
  readonly interfaceName: string;
  readonly timers: Timers;
  readonly log: Log;
}

export interface NetworkLink {
  readonly interfaceName: string;
  readonly kernel: Kernel;
  /** Null when there is no such interface. */
  readState(): LinkState | null;
  /** Whether this or any other interface of the host has the MAC address. */
  isLocalMac(mac: string): boolean;
  /** False when it could not be sent. */
  sendFrame(frame: Buffer): boolean;
  /** Subscribes to local address changes. Returns a function that unsubscribes. */
  watch(listener: (change: AddressChange) => void): () => void;
  /** Subscribes to ARP and neighbour discovery frames. Returns a function that unsubscribes. */
  listen(listener: (frame: Buffer) => void): () => void;
  /**
   * Arms the watchdog to remove these bindings after `afterMs`, even if this process has died or is suspended. Each
   * call replaces the previous one; an empty list disarms it.
   */
  arm(bindings: readonly Binding[], afterMs: number): void;
  /** Why frames cannot be sent or received, or null. */
  problem(): string | null;
  /** Without netlink: whether the address is certainly absent, and no pending request can add it. */
  isWithout(address: string): boolean;
  close(): Promise<void>;
}

/** Starts the program `quorate-wire`. The interface itself may appear later. */
export function openNetworkLink({ interfaceName, timers, log }: NetworkLinkOptions): NetworkLink {
  const listeners = new Set<(frame: Buffer) => void>();
  const watchers = new Set<(change: AddressChange) => void>();
  const wire = new WireProgram({
    interfaceName,
    timers,
    log,
    onMessage: ({ channel, bytes }) => {
      if (channel === 'R' || channel === 'D') kernel.receive(bytes);
      else for (const listener of listeners) listener(bytes);
    },
  });
  const kernel = createKernel({
    timers,
    send: (channel, bytes) => wire.send(channel, bytes),
    onChange: (change) => watchers.forEach((watcher) => watcher(change)),
  });
  return {
    interfaceName,
    kernel,
    readState: () => readLinkState(interfaceName),
    isLocalMac,
    sendFrame: (frame) => wire.send('F', frame),
    watch: (listener) => {
      watchers.add(listener);
      return () => watchers.delete(listener);
    },
    listen: (listener) => {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
    arm: (bindings, afterMs) => void wire.send('G', watchdogCommand(bindings, afterMs)),
    problem: () => wire.problem(),
    isWithout: (address) => {
      const interfaces = wire.isRunning() ? null : ownInterfaces();
      return interfaces !== null && !isOwnAddress(address, interfaces);
    },
    close: () => wire.close(),
  };
}

function watchdogCommand(bindings: readonly Binding[], afterMs: number): Buffer {
  if (bindings.length === 0) return Buffer.alloc(0);
  return Buffer.concat([
    Buffer.from(`${uptimeAfter(afterMs)}\n`),
    ...bindings.map((binding) => removeRequest(binding, 0)),
  ]);
}
