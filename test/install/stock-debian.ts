import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { buildOnce, CACHE, digestOf } from '../kit/build-once.js';
import { runCommand } from '../kit/run-command.js';

const MIRROR = 'http://deb.debian.org/debian';
/** The packages of a new host. An administrator reaches the other hosts by ssh. */
const PACKAGES = 'systemd,systemd-sysv,dbus,iproute2,openssh-server,openssh-client';
/**
 * Hosts have no access to the internet. So the packages that the guides install are downloaded here, but not installed.
 */
const DOWNLOADED = ['redis-server', 'redis-sentinel', 'nftables'];
const BUILD_TIMEOUT_MS = 600_000;
/** The suite of a package that Debian 12 itself lacks, which is then named `PACKAGE/SUITE`. */
export const BACKPORTS = 'bookworm-backports';

const sourcesFor = (downloaded: readonly string[]): string =>
  downloaded.some((name) => name.endsWith(BACKPORTS))
    ? `echo 'deb ${MIRROR} ${BACKPORTS} main' >> /etc/apt/sources.list\n`
    : '';

const finishFor = (downloaded: readonly string[]): string => `set -e
${sourcesFor(downloaded)}apt-get -qq update
apt-get -qq install --download-only -y ${downloaded.join(' ')}
install -d -m 700 /root/.ssh
ssh-keygen -q -t ed25519 -N '' -f /root/.ssh/id_ed25519
cp /root/.ssh/id_ed25519.pub /root/.ssh/authorized_keys
printf '%s\n' 'StrictHostKeyChecking no' 'UserKnownHostsFile /dev/null' 'LogLevel ERROR' > /etc/ssh/ssh_config.d/hosts.conf
`;

const installFor = (installed: readonly string[]): string => `
printf '#!/bin/sh\\nexit 101\\n' > /usr/sbin/policy-rc.d
chmod +x /usr/sbin/policy-rc.d
DEBIAN_FRONTEND=noninteractive apt-get -qq install --no-install-recommends -y ${installed.join(' ')}
rm /usr/sbin/policy-rc.d
`;

/**
 * The root directory of a stock Debian 12. Hosts use it read-only, below their own files.
 * `installed`: packages that every host has from its first boot, as from an image.
 */
export function stockDebian(downloaded: readonly string[] = DOWNLOADED, installed: readonly string[] = []) {
  const finish = finishFor(downloaded) + (installed.length === 0 ? '' : installFor(installed));
  return cached(finish, async (root) => {
    await runCommand('cp', ['-aT', await cached('', bootstrap), root], BUILD_TIMEOUT_MS);
    writeFileSync(join(root, 'root/finish'), finish);
    const inside = ['--fork', '--pid', '--mount', `--root=${root}`, 'sh', '-c'];
    await runCommand('unshare', [...inside, 'mount -t proc proc /proc && sh /root/finish'], BUILD_TIMEOUT_MS);
  });
}

function bootstrap(root: string): Promise<unknown> {
  const words = ['--variant=minbase', `--include=${PACKAGES}`, 'bookworm', root, MIRROR];
  // Its mounts must not outlast an interruption.
  return runCommand('unshare', ['--mount', 'debootstrap', ...words], BUILD_TIMEOUT_MS);
}

function cached(recipe: string, build: (root: string) => Promise<unknown>): Promise<string> {
  return buildOnce(join(CACHE, `debian-12-${digestOf(`${MIRROR} ${PACKAGES} ${recipe}`)}`), build);
}
