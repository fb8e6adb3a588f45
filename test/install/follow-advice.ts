// Brings about a situation on stock hosts, and runs the command that Quorate then advises, as it is printed.

import { expect } from 'chai';
import { suggestedCommands } from '../kit/suggested-commands.js';
import type { InstallSite } from './site.js';

export interface Situation {
  readonly title: string;
  /** The last byte of the address of the host for the scripts, and for the advice. Default: 5. */
  readonly on?: number;
  /** The host for the advice, if the message sends the operator to another. */
  readonly adviceOn?: number;
  readonly arrange?: string;
  /** Repeated until it prints the advice. */
  readonly ask: string;
  /** How the advised command begins, without the program's name. */
  readonly advice: string;
  /** What the operator puts in the place of a placeholder. */
  readonly values?: Readonly<Record<string, string>>;
  /** Variables for the advised command, as in `EDITOR=true`. */
  readonly environment?: string;
  /** That of the advised command, which reports the problem if it only looks. Default: 0. */
  readonly exitCode?: number;
  /** Repeated until it succeeds. The file `advised` has the output. It may also end the situation for the next one. */
  readonly outcome: string;
  /** Whether the table may stay degraded. */
  readonly isUnsettled?: true;
}

const WAIT_MS = 45_000;

export async function followAdvice(site: InstallSite, situation: Situation): Promise<void> {
  const {
    on = 5,
    adviceOn = on,
    arrange,
    ask,
    advice,
    values = {},
    environment = '',
    exitCode = 0,
    outcome,
  } = situation;
  const host = site.host(`10.0.0.${on}`);
  if (arrange !== undefined) await host.run(arrange);
  // A message may be wrapped.
  const message = await host.until(
    `{ ${ask}; } 2>&1 | tr -s ' \\n' ' ' > said; cat said; grep -qF 'ts ${advice}' said`,
    WAIT_MS,
  );
  const words = suggestedCommands(message).find((each) => each.join(' ').startsWith(advice)) ?? [];
  expect(words, message).to.have.length.above(0);
  const command = words.map((word) => values[word] ?? (word.includes(' ') ? `"${word}"` : word)).join(' ');
  const { code, output } = await site
    .host(`10.0.0.${adviceOn}`)
    .attempt(
      `set +e; echo y | ${environment} script -qec 'ts ${command}' /dev/null > advised; code=$?; cat advised; exit $code`,
    );
  expect(code, `ts ${command}\n${output}`).to.equal(exitCode);
  await host.until(outcome, WAIT_MS);
  if (situation.isUnsettled !== true) await site.settle();
}
