// Assembles a KeepalivedMover from the configuration.

import { splitAddress } from '../../../platform/endpoint/host-port.js';
import type { GroupConfig, MonitorConfig } from '../../../config/config.js';
import { isOwnAddress, ownInterfaces } from '../../../platform/endpoint/own-address.js';
import { errorMessage } from '../../../platform/errors.js';
import type { Log } from '../../../platform/log.js';
import { nodeFileSystem } from '../../../platform/files/file-system.js';
import type { Timers } from '../../../platform/timers.js';
import { openTrackFileWatchdog, createTrackFile } from './track-file.js';
import { keepalivedFiles, withPresentServers, type KeepalivedFile } from './keepalived-files.js';
import { KeepalivedMover } from './keepalived-mover.js';
import { runningKeepalived } from './keepalived-process.js';
import { createKeepalivedCheck } from './keepalived-check.js';
import type { VirtualAddressFinding, VirtualAddressMover } from '../mover.js';

interface BuildMoverOptions {
  readonly config: MonitorConfig;
  /** What this host's file says now, and the present servers of each group. */
  readonly file: () => MonitorConfig;
  readonly members: () => ReadonlyMap<string, readonly string[]>;
  readonly timers: Timers;
  readonly log: Log;
  readonly onVirtualAddress: (group: string, finding: VirtualAddressFinding) => void;
  readonly onVirtualAddressWarning: (group: string, text: string | null) => void;
}

/** Null if the group has no server on this host. */
export function keepalivedMoverOf(options: BuildMoverOptions, group: GroupConfig): VirtualAddressMover | null {
  const { config, timers, log, onVirtualAddress, onVirtualAddressWarning } = options;
  const { name, keepalived, servers, virtualAddresses: addresses } = group;
  if (keepalived === null || config.keepalived === null) return null;
  if (!servers.some((server) => splitAddress(server).host === config.address)) return null;
  const { configFile, pidFile } = config.keepalived;
  const generate = (): KeepalivedFile | undefined => {
    const source = options.file().keepalived === null ? config : options.file();
    return ownFileOf(withPresentServers(source, options.members()), (problem) =>
      onVirtualAddressWarning(name, problem),
    );
  };
  const own = generate();
  const checker = createKeepalivedCheck({
    wanted: own === undefined ? null : { file: configFile, text: () => (generate() ?? own).text },
    pidFile,
    isRunning: async (file) => (await runningKeepalived(file)) !== null,
    readText: (file, limitBytes) => nodeFileSystem.readText(file, limitBytes),
    timers,
    onChange: (problem) => onVirtualAddressWarning(name, problem),
  });
  return new KeepalivedMover({
    addresses,
    trackFile: createTrackFile({ fs: nodeFileSystem, file: keepalived.trackFile }),
    watchdog: openTrackFileWatchdog({ trackFile: keepalived.trackFile, timers, log }),
    advertMs: keepalived.advertMs,
    isHere: (address) => {
      const interfaces = ownInterfaces();
      return interfaces === null ? null : isOwnAddress(address, interfaces);
    },
    checker,
    timers,
    onFinding: (finding) => onVirtualAddress(name, finding),
  });
}

/** Never throws: the settings may come from the cluster configuration, which only a running monitor can correct. */
function ownFileOf(config: MonitorConfig, onProblem: (text: string) => void): KeepalivedFile | undefined {
  try {
    return keepalivedFiles(config).find(({ host }) => host === config.address);
  } catch (error) {
    onProblem(errorMessage(error));
    return undefined;
  }
}
