// Hosts for the profile database-and-volume, and a client of its volume.

import { InstallSite } from './site.js';

const NFS = ['rsync', 'nfs-ganesha', 'nfs-ganesha-vfs', 'libnfs-utils'];
const INSTALLED = ['nftables', 'postgresql', 'haproxy', 'nginx-light', 'curl', ...NFS];

export const VOLUME_GUIDE = 'docs/guides/shared-volume.md#Setup';

/** All hosts share one image, so every server is installed on each, but none runs. */
export async function openVolumeSite(hosts: number): Promise<InstallSite> {
  const site = await InstallSite.open(['nftables'], { hosts, installed: INSTALLED });
  const stop = `systemctl stop postgresql@15-main nginx haproxy nfs-ganesha
    rm -f /etc/systemd/system/*.wants/{postgresql,nginx,haproxy,nfs-ganesha}.service`;
  try {
    await Promise.all(site.hosts.map((host) => host.run(stop)));
    await site.installQuorate();
    return site;
  } catch (error) {
    site.close();
    throw error;
  }
}

/** A shell command that creates a file over NFS, with its name as the content. */
export function nfsWrite(name: string, server?: string): string {
  return `{ printf %s ${name} > upload && timeout 10 nfs-cp upload ${urlOf(name, server)} > /dev/null; }`;
}

/** A shell command that succeeds if the volume has the file of `nfsWrite`. */
export function nfsHas(name: string): string {
  return `test "$(timeout 10 nfs-cat ${urlOf(name)})" = ${name}`;
}

function urlOf(name: string, server = '10.0.0.101'): string {
  return `"nfs://${server}/volume/${name}?version=4"`;
}
