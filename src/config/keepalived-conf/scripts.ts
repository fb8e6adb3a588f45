// Converts the scripts that a VRRP instance tracks into one health check.

import { findBlocks, readBlock, splitCommand, type Document, type Tracked } from 'keepalived-conf';
import type { Difference } from './differences.js';

interface ConvertedScripts {
  /** Absent if no script reveals it. */
  port?: number;
  check?: { readonly command: readonly string[]; readonly interval: string; readonly timeout: string };
}

/** Most of these would always fail in the monitor, which may not signal other users' processes. */
const PROCESS_TEST =
  /^(?:\S*timeout \S+ )?(?:\S*\/)?(?:(?:killall|pkill) (?:-q )?(?:-|-s |--signal )0|pidof|pgrep|systemctl (?:-\S+ )*(?:is-active|status)) [\w @./-]+$/;
const PORT_TEST = /^(?:<\s*\/dev\/tcp\/|(?:\S*\/)?nc(?: -\w+(?: \d+)?)+ )(?:localhost|127\.0\.0\.1)[ /](\d+)$/;
const DISCARDED_OUTPUT = /\s*(?:(?:\s[12]|&)?>\s*\/dev\/null|2>&1)/g;
const REDUNDANT_EXIT = /(?:\s*&&\s*exit 0)?\s*\|\|\s*exit 1$/;
const SHELL_WRAPPING = /^(?:\S*\/)?(?:ba)?sh -c |['"]/g;
const SHELL_SYNTAX = /[|&;<>$`]/;
const MAX_SECONDS = 60;

/** Adds a difference for each script that is tracked. */
export function convertScripts(document: Document, tracked: readonly Tracked[], found: Difference[]): ConvertedScripts {
  const result: ConvertedScripts = {};
  let isPortUsed = false;
  for (const block of findBlocks(document, 'vrrp_script')) {
    const { name, fields } = readBlock(block, 'vrrp_script');
    const use = tracked.find((each) => each.name === name);
    if (use === undefined) continue;
    const say = (text: string): void => void found.push({ at: block.at, text: `vrrp_script ${name} ${text}` });
    const script = fields.script?.command.trim() ?? '';
    const bare = script.replace(SHELL_WRAPPING, '').replace(DISCARDED_OUTPUT, '').replace(REDUNDANT_EXIT, '').trim();
    const port = PORT_TEST.exec(bare)?.[1];
    const command = SHELL_SYNTAX.test(script) ? ['/bin/bash', '-c', script] : (splitCommand(script) ?? []);
    if ((use.weight ?? fields.weight)?.isReversed === true) say('is not converted: a check cannot be reversed');
    else if (command.length === 0) say('is not converted: it has no valid script');
    else if (port === undefined ? PROCESS_TEST.test(bare) : result.port === undefined) {
      if (port !== undefined) result.port = Number(port);
      say(
        isPortUsed
          ? 'shares one TCP check with another script. If it tests another service, add a check.command, such as pgrep'
          : 'is replaced by a TCP check of the address and port in servers',
      );
      isPortUsed = true;
    } else if (result.check === undefined) {
      const { interval = 1, timeout = interval } = fields;
      result.check = { command, interval: secondsText(interval), timeout: secondsText(timeout) };
      say('now runs as the user quorate in a read-only sandbox. It cannot signal, start or stop anything');
      say('is combined with a TCP check. If the service has no TCP port, remove check.port');
      if (Math.max(interval, timeout) > MAX_SECONDS) say(`is limited to an interval and timeout of ${MAX_SECONDS}s`);
    } else say('is not converted: a group has one check.command, so call both from one script');
  }
  return result;
}

function secondsText(seconds: number): string {
  return `${Math.min(MAX_SECONDS, seconds)}s`;
}
