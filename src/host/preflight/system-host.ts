// Inspects the real host for the preflight checks.

import { existsSync, readdirSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { isAbsolute } from 'node:path';
import type { ServerId } from '../../../sentinel/index.js';
import type { GroupConfig } from '../../config/config.js';
import type { Advice } from '../../engines/contract/engine.js';
import { engineOf } from '../../engines/registry.js';
import { kindOf, whyNotRun } from '../../platform/processes/executable.js';
import { openLineCoprocess, type ProgramAnswer } from '../../platform/processes/coprocess.js';
import { socketOf, launcherFor } from '../../platform/processes/launcher.js';
import { isAlive } from '../../platform/processes/process-identity.js';
import { parseHolder } from '../../store/lock.js';
import { pause, type Timers } from '../../platform/timers.js';
import { readCapabilities, viewProcess, type HostView, type ProcessView, type InterfaceView } from './host-view.js';
import type { LinkState } from '../../platform/endpoint/link-state.js';
import { openNetworkLink, type NetworkLink } from '../virtual-address/own/network-interface.js';
import { holderIn, probeOf } from '../virtual-address/own/frames.js';
import type { Log } from '../../platform/log.js';
import { ownInterfaces } from '../../platform/endpoint/own-address.js';
import { isThisHost, listenerOf, type Resolving } from '../../platform/endpoint/resolver.js';

export interface SystemHostOptions extends Resolving {
  readonly timers: Timers;
  /** Used for programs given by name only. Default: systemd's search path. */
  readonly searchPath?: string | undefined;
  readonly findKeepalived: () => string | null;
}

const SYSTEMD_PATH = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';

export function createSystemHost(options: SystemHostOptions): HostView {
  const { timers, searchPath = SYSTEMD_PATH, findKeepalived, resolver } = options;
  return {
    resolver,
    isOwnAddress: (host) => isThisHost(host, resolver),
    interfaceNames,
    inspectInterface: (interfaceName, addresses) => inspectInterface({ interfaceName, addresses, timers }),
    runningMonitor,
    offers: (program) => existsSync(socketOf(program)),
    findProcess: (server) => findProcess(listenerOf(server, resolver?.self), timers),
    serverProcess: (server) => serverProcess(listenerOf(server, resolver?.self), timers),
    adviseOn: (server, group) => adviseOn(server, group, options),
    capabilities: () => readCapabilities('self'),
    whyNotRun: (program) =>
      program.includes('/') && !isAbsolute(program)
        ? 'is not an absolute path, so it depends on where the monitor was started'
        : whyNotRun(program, searchPath),
    isDirectory: (path) => kindOf(path) === 'directory',
    keepalived: findKeepalived,
  };
}

const REPLY_TIMEOUT_MS = 2000;

async function findProcess(server: ServerId, timers: Timers): Promise<ProgramAnswer | null> {
  const socket = socketOf('quorate-process');
  return existsSync(socket) ? requestFind(server, socket, timers) : null;
}

/** Uses only the current user's privileges. */
async function serverProcess(server: ServerId, timers: Timers): Promise<ProcessView | null> {
  const answer = await requestFind(server, null, timers);
  const pid = answer.isAnswered ? /^done (\d+)$/.exec(answer.line)?.[1] : undefined;
  return pid === undefined ? null : viewProcess(Number(pid));
}

async function requestFind(server: ServerId, socket: string | null, timers: Timers): Promise<ProgramAnswer> {
  const program = openLineCoprocess({ launcher: { ...launcherFor('quorate-process'), socket }, timers });
  try {
    return await program.ask(`find ${server}`, REPLY_TIMEOUT_MS);
  } finally {
    await program.close();
  }
}

async function adviseOn(
  server: ServerId,
  group: GroupConfig,
  { timers, resolver }: SystemHostOptions,
): Promise<readonly Advice[]> {
  const kind = engineOf(group.engine);
  // Such an engine's advice applies only to led groups.
  if (group.isWatched && kind.elects === 'monitors') return [];
  const attached = kind.open(group, { clientName: 'quorate-check', timers, resolver }).attach(server);
  try {
    return (await attached.advise?.(REPLY_TIMEOUT_MS)) ?? [];
  } finally {
    await attached.close();
  }
}

function interfaceNames(): readonly string[] {
  try {
    return readdirSync('/sys/class/net').filter((name) => name !== 'lo');
  } catch {
    return [];
  }
}

async function runningMonitor(lockFile: string): Promise<ProcessView | null> {
  const holder = parseHolder(await readFile(lockFile, 'utf8').catch(() => ''));
  if (holder === null || !(await isAlive(holder))) return null;
  return viewProcess(holder.pid);
}

export interface InspectInterfaceOptions {
  readonly interfaceName: string;
  /** Probed on the link, if privileges allow. */
  readonly addresses: readonly string[];
  readonly timers: Timers;
  /** Overridden in tests. */
  readonly open?: (interfaceName: string) => NetworkLink;
}

const LIST_TIMEOUT_MS = 500;
/** Replies normally take under 1 ms, but a busy machine may be slower, and an interactive check can wait. */
const PROBES_AT_MS = [0, 100, 200];
const PROBE_WAIT_MS = 400;

/** Per IP address. */
const MAX_MACS = 4;

/** Reads the state of one interface of this host, and probes the addresses on its link. Changes nothing. */
export async function inspectInterface(options: InspectInterfaceOptions): Promise<InterfaceView> {
  const { interfaceName, timers, open } = options;
  const link = open?.(interfaceName) ?? openNetworkLink({ interfaceName, timers, log: SILENT });
  try {
    const state = link.readState();
    if (state === null) return { state: 'missing', all: null, own: [], macs: null };
    const list = await link.kernel.list(LIST_TIMEOUT_MS);
    const all = list.isDone ? list.value : null;
    const own = (all ?? []).filter(({ interfaceIndex }) => interfaceIndex === state.index);
    const canProbe = state.hasCarrier && list.isDone && link.problem() === null;
    return { state: stateName(state), all, own, macs: canProbe ? await probeLink(link, state, options) : null };
  } finally {
    await link.close();
  }
}

function stateName({ isUp, hasCarrier }: LinkState): InterfaceView['state'] {
  if (!isUp) return 'down';
  return hasCarrier ? 'up' : 'no carrier';
}

async function probeLink(link: NetworkLink, { mac }: LinkState, { addresses, timers }: InspectInterfaceOptions) {
  const ours = new Set(Object.values(ownInterfaces() ?? {}).flatMap((each) => each?.map(({ mac }) => mac) ?? []));
  const macs = new Map<string, string[]>();
  const stop = link.listen((frame) => {
    for (const address of addresses) {
      const seen = holderIn(frame, address)?.mac;
      const known = macs.get(address) ?? [];
      if (seen === undefined || ours.has(seen) || known.includes(seen) || known.length >= MAX_MACS) continue;
      macs.set(address, [...known, seen]);
    }
  });
  const frames = addresses.map((address) => probeOf(address, mac));
  const cancels = PROBES_AT_MS.map((ms) => timers.after(ms, () => frames.forEach((frame) => link.sendFrame(frame))));
  await pause(timers, PROBE_WAIT_MS);
  stop();
  for (const cancel of cancels) cancel();
  return link.problem() === null ? macs : null;
}

/** The caller reports link problems itself. */
const SILENT: Log = {
  debug: () => undefined,
  info: () => undefined,
  warn: () => undefined,
  error: () => undefined,
};
