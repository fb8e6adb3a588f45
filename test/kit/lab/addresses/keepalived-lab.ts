// A lab in which keepalived moves the address, using the files that Quorate generates.

import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { parseDocument } from 'yaml';
import { keepalivedFiles } from '../../../../src/host/virtual-address/keepalived/keepalived-files.js';
import { readConfig } from '../../../../src/config/read.js';
import { findProgram } from '../../../../tools/local-hosts/programs.js';
import type { ProcessHandle } from '../../../../tools/local-hosts/process-handle.js';
import { addressProgram } from './address-lab.js';
import type { Lab } from '../lab.js';
import type { MonitorPlan } from '../../../../tools/local-hosts/monitor-process.js';
import type { GroupSettings, MonitorProgram } from '../hosts/monitor-program.js';
import { startOn } from '../hosts/lab-host.js';
import { openLab } from '../open-lab.js';
import { TOOL_PATH } from '../hosts/system-tool.js';

/** Short, so that a claim takes less than a second. */
const LAB_ADVERT_MS = 200;

export interface KeepalivedLab {
  readonly lab: Lab;
  /** Kills keepalived on a host, so that it cannot remove the address. */
  kill(host: number): Promise<void>;
  /** Does nothing if it is already running. */
  start(host: number): Promise<void>;
  /** The file that tells keepalived on a host whether it may hold the address. */
  trackFile(host: number): string;
}

/** Starts the lab, then keepalived on every host. */
export async function openKeepalivedLab(settings: GroupSettings = {}): Promise<KeepalivedLab> {
  const lab = await openLab({ program: keepalivedProgram(settings) });
  try {
    const running = new Map<number, ProcessHandle>();
    for (const { number } of lab.hosts) running.set(number, await startKeepalived(lab, number));
    return {
      lab,
      kill: (host) => killBoth(lab.host(host).dir, running.get(host)),
      start: async (host) => await running.get(host)?.restart(),
      trackFile: (host) => filesIn(lab.host(host).dir).track,
    };
  } catch (error) {
    lab.close();
    throw error;
  }
}

/** Generates each host's keepalived.conf before its monitor starts. */
function keepalivedProgram(settings: GroupSettings): MonitorProgram {
  const program = addressProgram({ address_mode: 'keepalived', ...settings });
  return {
    ...program,
    prepare: (site) => {
      const command = program.prepare(site);
      addKeepalived(site, join(site.dir, 'quorate.yaml'));
      return command;
    },
  };
}

function addKeepalived({ address, dir }: MonitorPlan, configFile: string): void {
  mkdirSync(dirname(filesIn(dir).track));
  const document = parseDocument(readFileSync(configFile, 'utf8'));
  const { conf: config_file, pid: pid_file, track: track_file } = filesIn(dir);
  document.setIn(['monitor', 'keepalived'], { config_file, pid_file });
  const interval = { virtual_router_id: 51, advert_interval: `${LAB_ADVERT_MS}ms` };
  document.setIn(['groups', 0, 'keepalived'], { ...interval, track_file });
  writeFileSync(configFile, String(document));
  const made = keepalivedFiles(readConfig(configFile, { hostName: 'lab' })).find(({ host }) => host === address);
  if (made === undefined) throw new Error(`no keepalived.conf was generated for ${address}`);
  writeFileSync(config_file, made.text);
}

function startKeepalived(lab: Lab, host: number): Promise<ProcessHandle> {
  const { dir } = lab.host(host);
  const { conf, pid, vrrpPid, log } = filesIn(dir);
  const command = findProgram({ name: 'keepalived', path: TOOL_PATH });
  const args = ['--dont-fork', '--vrrp', '--log-console', '-f', conf, '-p', pid, '-r', vrrpPid];
  return startOn(lab.network, host, { name: `keepalived-${host}`, command, args, cwd: dir, logFile: log });
}

/** Kills the child process first, because it would remove the address when its parent dies. */
async function killBoth(dir: string, parent: ProcessHandle | undefined): Promise<void> {
  const { pid, vrrpPid } = filesIn(dir);
  parent?.kill('SIGSTOP');
  process.kill(Number(readFileSync(vrrpPid, 'utf8')), 'SIGKILL');
  parent?.kill('SIGKILL');
  await parent?.ended();
  // If no init process reaps orphans, the PIDs in these files would still count as running.
  for (const file of [pid, vrrpPid]) rmSync(file, { force: true });
}

function filesIn(dir: string) {
  return {
    conf: join(dir, 'keepalived.conf'),
    pid: join(dir, 'keepalived.pid'),
    vrrpPid: join(dir, 'keepalived-vrrp.pid'),
    log: join(dir, 'keepalived.log'),
    track: join(dir, 'hold', 'telemetry.hold'),
  };
}
