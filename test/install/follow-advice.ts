// Brings about a situation on stock hosts, and runs the command that Quorate then advises, as it is printed.
// test/unit/cli/advice.test.ts requires a situation for each command and option that the source advises.

import { expect } from 'chai';
import { readText } from '../kit/source/source-tree.js';
import { awaitAdvice, awaitAdvised, optionsOf, suggestedCommands } from '../kit/suggested-commands.js';
import type { InstallSite } from './site.js';

export type Situation = Circumstances & (OwnAdvice | OtherAdvice);

interface OwnAdvice {
  /** How the advised command begins, without the program's name, and then all its options other than `--group`. */
  readonly advice: string;
}

interface OtherAdvice {
  /** How the gist of another program's command begins, or that of a statement. */
  readonly otherAdvice: string;
  /** The program that reads the statement from its standard input. */
  readonly client?: string;
}

interface Circumstances {
  /** The last byte of the address of the host for the scripts, and for the advice. Default: 5. */
  readonly on?: number;
  /** The host for the advice, if the message sends the operator to another. */
  readonly adviceOn?: number;
  readonly arrange?: string;
  /** Repeated until it prints the advice. */
  readonly ask: string;
  /** What the message tells the operator to do before the command. */
  readonly remedy?: string;
  /** What the operator puts in the place of a placeholder. The shell expands it. */
  readonly values?: Readonly<Record<string, string>>;
  /** What the operator adds if the message only names the command. The shell expands it. */
  readonly operands?: string;
  /** Precedes the advised command, as `EDITOR=true` or `timeout 5` does. */
  readonly prefix?: string;
  /** That of the advised command, which reports the problem if it only looks. Default: 0. */
  readonly exitCode?: number;
  /** Repeated until it succeeds. The file `advised` has the output. It may also end the situation for the next one. */
  readonly outcome: string;
  /** Whether the table may stay degraded. */
  readonly isUnsettled?: true;
}

const WAIT_MS = 90_000;

/** For `outcome`. */
export const said = (text: string): string => `tr -s ' \\r\\n' ' ' < advised | grep -Fe '${text}'`;
export const lacks = (text: string): string => `! ts status --all | tr -s ' \\n' ' ' | grep -F '${text}'`;
export const isMaster = (n: number, group?: string): string =>
  `ts show server${group === undefined ? '' : ` --group ${group}`} | grep -E '^10.0.0.${n}\\S* +master '`;

/** For `ask`: the findings of all hosts, with each on one line. */
export const FINDINGS = String.raw`ts status --json | sed -nE 's/\\"/"/g; s/^ *"(text|advice)": "(.*)",?$/\2/p'`;

/** For `prefix`, before `systemctl edit`: the operator writes these lines. The shell expands them. */
export const editing = (...lines: readonly string[]): string =>
  `printf '%s\\n' '[Service]' ${lines.join(' ')} > edited; SYSTEMD_EDITOR="cp $PWD/edited"`;

/** For `ask`, if a test cannot produce the message at will: prints the lines of its source, with `value` for each expression. */
export function quoted(path: string, text: string, value = ''): string {
  const lines = readText(path)
    .split('\n')
    .filter((line) => line.includes(text));
  const message = lines.join('\n').replaceAll(/[`']/g, '.');
  return `cat <<END\n${message.replaceAll(/\$\{[^}]*\}/g, () => value)}\nEND`;
}

/** Declares a test for each situation, by its title. */
export function itFollowsAdvice(site: () => InstallSite, situations: Readonly<Record<string, Situation>>): void {
  for (const [title, situation] of Object.entries(situations))
    it(`follow the advice for ${title}`, () => followAdvice(site(), situation));
}

export async function followAdvice(site: InstallSite, situation: Situation): Promise<void> {
  const { on = 5, adviceOn = on, arrange = '', remedy = '', values = {}, operands = '', prefix = '' } = situation;
  const [host, advised] = [site.host(`10.0.0.${on}`), site.host(`10.0.0.${adviceOn}`)];
  await host.run(arrange);
  const ask = async () => (await host.attempt(`set +e; ${situation.ask}`)).output;
  const words = await ('advice' in situation
    ? awaitOwnAdvice(ask, situation.advice.split(' '))
    : awaitAdvised(situation.otherAdvice, ask).then((command) => command.split(' ')));
  await host.run(remedy);
  const typed = [prefix, ...words.map((word) => values[word] ?? word), operands].join(' ');
  const command = 'client' in situation ? `${situation.client} <<'INPUT'\n${typed}\nINPUT` : typed;
  const { code, output } = await advised.attempt(`set +e; cat > command <<'END'\n${command}\nEND
    echo y | PAGER=cat script -qec 'bash command' /dev/null > advised; code=$?; cat advised; exit $code`);
  expect(code, `${command}\n${output}`).to.equal(situation.exitCode ?? 0);
  await host.until(situation.outcome, WAIT_MS);
  if (situation.isUnsettled !== true) await site.settle();
}

/** The words of the command, quoted for the shell. */
async function awaitOwnAdvice(ask: () => Promise<string>, advice: readonly string[]) {
  const beginning = advice.filter((word) => !word.startsWith('--')).join(' ');
  const isAdvice = (words: readonly string[]): boolean =>
    words.join(' ').startsWith(beginning) && optionsOf(words).join() === optionsOf(advice).join();
  // A message may be wrapped.
  const find = (message: string) => suggestedCommands(message.replaceAll(/\s+/g, ' ')).find(isAdvice);
  const words = await awaitAdvice(`ts ${advice.join(' ')}`, ask, find);
  return ['ts', ...words.map((word) => (word.includes(' ') ? `'${word}'` : word))];
}
