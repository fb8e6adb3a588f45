import { spawnSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import type { QuorateSettings } from '../../../tools/local-hosts/monitor-process.js';
import { ROOT } from '../../../tools/root.js';
import { readText } from '../../kit/source/source-tree.js';
import type { Site } from '../../kit/process/site.js';

/** The commands that the guides use. Each host is a directory: `ssh` runs a command there, `systemctl` signals the monitor. */
const TOOLS = `
ssh() { ( cd "$SITE/$1" && shift && eval "$*" ) }
systemctl() { [ "$*" = "reload quorated" ] && kill -HUP "$(cat pid)"; }
chgrp() { :; }
ts() { "$NODE" "$QUORATE/bin/ts" "$@"; }
`;

/**
 * The code blocks of a page with this language. The addresses are replaced by those of the site, /etc/quorate by the
 * directory of the host.
 */
export function blocksOf(site: Site, page: string, language = ''): readonly string[] {
  const blocks = [...readText(page).matchAll(/^```(\w*)\n([^]*?)^```$/gm)].filter(([, given]) => given === language);
  return blocks.map(([, , text = '']) =>
    text
      .replaceAll('/etc/quorate/', './')
      .replaceAll(/10\.0\.0\.([567])/g, (_, digit: string) => site.address(Number(digit) - 4)),
  );
}

/** The directory that replaces /etc/quorate on host n. */
export function hostDir(site: Site, n: number): string {
  const dir = join(site.dir, site.address(n));
  mkdirSync(dir, { recursive: true });
  return dir;
}

/** Starts the monitor of host n with a configuration in the directory of that host. */
export async function startGuidedMonitor(site: Site, n: number, settings: QuorateSettings): Promise<void> {
  const monitor = await site.startMonitor(n, settings);
  writeFileSync(join(hostDir(site, n), 'pid'), String(monitor.pid()));
}

/** Runs commands of a guide on host n, and returns their output. Fails if a command fails. */
export function runOn(site: Site, n: number, commands: string): string {
  const env = { ...process.env, SITE: site.dir, QUORATE: ROOT, NODE: process.execPath };
  const options = { cwd: hostDir(site, n), env, encoding: 'utf8', timeout: 60_000 } as const;
  const { status, stdout, stderr } = spawnSync('bash', ['-e', '-c', `${TOOLS}\n${commands}`], options);
  expect(status, stderr).to.equal(0);
  return stdout;
}
