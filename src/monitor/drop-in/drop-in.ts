import { MAX_MEMBERS, monitorId, type MonitorId } from '../../../sentinel/index.js';
import type { KnownMonitors } from '../known-monitors.js';
import { joinAddress } from '../../platform/endpoint/host-port.js';
import type { MonitorConfig } from '../../config/config.js';
import type { Daemon } from '../daemon.js';
import { createHello, helloStateOf, type HelloExchange } from './hello/hello.js';
import type { Hello } from './hello/payload.js';
import { probeNative } from './hello/probe-native.js';
import type { Log } from '../../platform/log.js';
import type { Timers } from '../../platform/timers.js';

export interface DropInOptions {
  readonly config: MonitorConfig;
  readonly daemon: Daemon;
  readonly knownMonitors: KnownMonitors;
  readonly timers: Timers;
  readonly log: Log;
}

/** What drop-in mode adds to a monitor: monitors find each other through the hello channel of the servers. */
export interface DropIn {
  close(): void;
}

/** Starts at once to listen and to publish on every known server. */
export function startDropIn({ knownMonitors, config, daemon, timers, log }: DropInOptions): DropIn {
  const { supervisor } = daemon;
  /** Keys of monitors that are being probed, and of monitors that have answered. A full group probes no more. */
  const [asking, known] = [new Set<string>(), new Set<string>()];
  const isFull = (group: string) => [...known].filter((key) => key.startsWith(keyOf(group, ''))).length >= MAX_MEMBERS;
  const hello = createHello({
    self: { runId: supervisor.runId, ip: config.address, port: config.respPort },
    timers,
    log,
    auth: (name) => ({
      user: null,
      password: null,
      ...config.groups.find((group) => group.name === name)?.auth,
      tls: null,
    }),
    describe: (group) => {
      const snapshot = supervisor.snapshot(group);
      return snapshot === undefined ? null : helloStateOf(snapshot);
    },
    onHello: (group, heard) => {
      const monitor = monitorId(joinAddress(heard.ip, heard.port));
      knownMonitors.greet(monitor);
      const key = keyOf(group, monitor);
      const isKnown = known.has(key) && daemon.hasDiscovered(group, monitor);
      if (isKnown || asking.has(key) || isFull(group)) return;
      asking.add(key);
      void addMonitor({ group, heard, daemon, timers, log }).then((hasAnswered) => {
        asking.delete(key);
        if (!hasAnswered) return;
        known.add(key);
        knownMonitors.greet(monitor);
      });
    },
  });
  watchAll(hello, daemon);
  const stopListening = supervisor.listen((group, event) => {
    // The program that comes back at that address may be another one.
    if (event.kind === 'monitorDisconnected') known.delete(keyOf(group, event.monitor));
    if (event.kind === 'replicaFound' || event.kind === 'masterChanged') watchAll(hello, daemon);
    if (event.kind === 'masterChanged') hello.publishNow(group);
  });
  return {
    close: () => {
      stopListening();
      hello.close();
    },
  };
}

function keyOf(group: string, monitor: MonitorId | ''): string {
  return `${group} ${monitor}`;
}

function watchAll(hello: HelloExchange, { supervisor }: Daemon): void {
  for (const group of supervisor.groupNames()) hello.watch(group, supervisor.snapshot(group)?.order ?? []);
}

interface MonitorToAdd {
  readonly group: string;
  readonly heard: Hello;
  readonly daemon: Daemon;
  readonly timers: Timers;
  readonly log: Log;
}

/** Finds out which protocol the monitor speaks, then adds it; false when it did not answer. */
async function addMonitor({ group, heard, daemon, timers, log }: MonitorToAdd): Promise<boolean> {
  const speaksNative = await probeNative({ ip: heard.ip, port: heard.port, timers });
  if (speaksNative === null) return false;
  const monitor = monitorId(joinAddress(heard.ip, heard.port));
  log.info({ group, peer: monitor, speaksNative }, 'monitor found');
  daemon.discover(group, { monitor, runId: heard.runId, speaksNative });
  return true;
}
