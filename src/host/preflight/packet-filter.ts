// Checks that the packet filter watchdog can be armed on this host, before anything is set up.

import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { errorMessage } from '../../platform/errors.js';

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
