// A small virtual machine with Debian's kernel and an emulated watchdog card. It has no network and no disk.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { buildOnce, CACHE } from '../../kit/build-once.js';
import { runCommand } from '../../kit/run-command.js';

const KERNEL = join(CACHE, 'kernel');
const PROGRAM = fileURLToPath(new URL('../../../bin/quorate-watchdog', import.meta.url));
const TIMEOUT_MS = 300_000;

const FETCH_KERNEL = `set -e; cd "$0"
apt-get -qq download $(apt-cache depends linux-image-amd64 | sed -n 's/.*Depends: //p' | head -1)
dpkg-deb --fsys-tarfile *.deb | tar -x --wildcards --transform 's,.*/,,' '*/vmlinuz-*' '*/watchdog.ko' '*/i6300esb.ko'
mv vmlinuz-* vmlinuz; rm *.deb`;

const PACK = `set -e; mkdir -p "$0/root"; cd "$0/root"; mkdir -p bin dev proc sys
cp /bin/busybox "$1" ${KERNEL}/*.ko bin/
perl=$(perl -MFcntl -Mconstant -Mwarnings -e 'print join " ", values %INC, @DynaLoader::dl_shared_objects')
cp -L --parents /usr/bin/perl $perl $(ldd /usr/bin/perl | grep -o '/[^ ]*') .
printf '%s' "$2" > init; chmod +x init
find . | cpio -o -H newc --quiet > ../initrd`;

/** `after N`: the uptime in N seconds. `tick`: prints the uptime ten times a second, for N seconds. */
const initOf = (driver: string, script: string): string => `#!/bin/busybox sh
/bin/busybox --install -s /bin
mount -t proc proc /proc; mount -t sysfs sys /sys; mount -t devtmpfs dev /dev
insmod /bin/watchdog.ko; insmod /bin/i6300esb.ko ${driver}
after() { awk "{ print \\$1 + $1 }" /proc/uptime; }
tick() { perl -e '$| = 1; $end = time + shift; while (time <= $end) { open F, "/proc/uptime"; print "at ", <F>; select $a, $a, $a, 0.1 }' $1; }
echo
${script}
echo survived; poweroff -f
`;

/** Boots the machine, runs the shell script in it, and returns the lines of its console. A reset ends the machine. */
export async function runInMachine(dir: string, script: string, driver = ''): Promise<readonly string[]> {
  await buildOnce(KERNEL, () => runCommand('sh', ['-c', FETCH_KERNEL, KERNEL], TIMEOUT_MS));
  await runCommand('sh', ['-c', PACK, dir, PROGRAM, initOf(driver, script)], TIMEOUT_MS);
  const hardware = ['-nodefaults', '-nographic', '-no-reboot', '-serial', 'stdio', '-m', '256', '-device', 'i6300esb'];
  const system = ['-kernel', join(KERNEL, 'vmlinuz'), '-initrd', join(dir, 'initrd')];
  const machine = spawn(
    'qemu-system-x86_64',
    [...hardware, ...system, '-append', 'console=ttyS0 loglevel=0 panic=-1'],
    {
      stdio: ['ignore', 'pipe', 'inherit'],
      timeout: TIMEOUT_MS,
    },
  );
  const lines: string[] = [];
  createInterface({ input: machine.stdout }).on('line', (line) => lines.push(line.trim()));
  await once(machine, 'close');
  return lines;
}
