// Checks which watchdogs can be armed on this host, before anything is set up.

import { spawnSync } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import type { ServerProcess } from '../../engines/contract/setup.js';
import { errorMessage } from '../../platform/errors.js';
import { capabilitiesIn, missingIn } from './host-view.js';

/** Where `quorate-block` looks. */
const PROGRAMS = ['/usr/sbin/nft', '/sbin/nft', '/usr/local/sbin/nft', '/usr/bin/nft'];
const TIMEOUT_MS = 30_000;

/** Has the kinds of set and rule that the watchdog uses. */
const TRIAL = `add table inet quorate_trial
add set inet quorate_trial leased { type inet_service ; flags timeout ; }
add chain inet quorate_trial output { type filter hook output priority -10 ; }
add rule inet quorate_trial output tcp sport != @leased oifname "lo" meta skuid 0 accept`;

/** Null if nftables works. The kernel validates the rules, but does not apply them. Needs root. */
export function whyNoPacketFilter(): string | null {
  const nft = PROGRAMS.find((path) => existsSync(path));
  if (nft === undefined) return 'nftables (the program nft) is not installed';
  const { status, stderr, error } = spawnSync(nft, ['--check', TRIAL], { encoding: 'utf8', timeout: TIMEOUT_MS });
  if (status === 0) return null;
  return `nft: ${error === undefined ? stderr.split('\n', 1)[0] || `exit status ${status}` : errorMessage(error)}`;
}

/** Borrows its own standard input, as `quorate-gate` borrows a server's socket. */
const BORROW =
  'my $process = syscall(434, $$ + 0, 0); $process >= 0 && syscall(438, $process, 0, 0) >= 0 or print "$!"';

/** Null if `quorate-gate` can keep a server that starts closed. A container may forbid its system call. */
export function whyNoGate(): string | null {
  const { stdout } = spawnSync('/usr/bin/perl', ['-e', BORROW], { encoding: 'utf8', timeout: TIMEOUT_MS });
  return stdout ? `pidfd_getfd: ${stdout}` : null;
}

/**
 * Null if `quorate-fence` could suspend these servers through the unit of `quorate-process`, which runs as one user and
 * has no capability that root lacks. A server is null if its process cannot be seen. Needs root.
 */
export function whyNoGuard(servers: readonly (ServerProcess | null)[]): string | null {
  if (servers.length === 0) return null;
  if (servers.includes(null)) return 'a guard cannot suspend a server whose process it cannot see, as in a container';
  const other = servers.find((server) => server?.uid !== servers[0]?.uid);
  if (other) return `a guard cannot suspend ${other.title}, because the servers have different users`;
  const missing = missingIn(capabilitiesIn(readFileSync('/proc/self/status', 'latin1')), ['CAP_SYS_PTRACE']);
  return missing.length === 0 ? null : 'a guard cannot find the process of a server without CAP_SYS_PTRACE';
}
