import { execFile } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect } from 'chai';
import { COMMANDS } from '../../../src/cli/sections.js';
import { renderCompletion } from '../../../src/cli/completion.js';
import { startHttpBed, type HttpBed } from '../../kit/monitor/http-bed.js';

const TS = join(import.meta.dirname, '../../../bin/ts');
const SERVERS = ['10.0.0.5', '10.0.0.6', '10.0.0.7'];

/** Types a line into a new zsh, and returns the line after the last keystroke. */
const ZSH_SESSION = `
zmodload zsh/zpty
zpty shell zsh -f -i
zpty -w shell 'PS1=; fpath=('$1' $fpath); autoload -Uz compinit; compinit -u -D; echo rea""dy'
zpty -r shell out '*ready*'
zpty -w shell 'preexec() { print -r -- "<$1>"; exit }; echo se""t'
zpty -r shell out '*set*'
zpty -n -w shell "$2"$'\\t\\n'
zpty -r shell out '*<*>*'
print -r -- "$out"
`;

describe('the completion of ts', () => {
  let bed: HttpBed;
  let dir: string;

  before(async () => {
    bed = await startHttpBed();
    dir = mkdtempSync(join(tmpdir(), 'ts-completion-'));
    for (const name of ['bin', 'functions']) mkdirSync(join(dir, name));
    symlinkSync(TS, join(dir, 'bin', 'ts'));
    writeFileSync(join(dir, 'functions', '_ts'), renderCompletion('zsh', COMMANDS));
  });
  after(async () => {
    await bed.server.close();
    rmSync(dir, { recursive: true });
  });

  const run = async (program: string, args: readonly string[]): Promise<string> => {
    const PATH = `${join(dir, 'bin')}:${process.env['PATH'] ?? ''}`;
    const env = { PATH, TERM: 'dumb', QUORATE_MONITOR: `127.0.0.1:${bed.server.port}` };
    return (await promisify(execFile)(program, args, { env, timeout: 20_000 })).stdout;
  };
  const inBash = async (words: readonly string[]): Promise<readonly string[]> => {
    const script = `${renderCompletion('bash', COMMANDS)}\nCOMP_WORDS=("$@"); COMP_CWORD=$(($# - 1)); _ts; echo "\${COMPREPLY[@]}"`;
    return (await run('bash', ['-c', script, 'bash', ...words])).trim().split(' ');
  };
  const inZsh = async (line: string): Promise<string | undefined> =>
    /<([^>]*)>/.exec(await run('zsh', ['-f', '-c', ZSH_SESSION, 'zsh', join(dir, 'functions'), line]))?.[1];

  for (const [words, expected] of [
    [
      ['ts', ''],
      [...new Set(COMMANDS.map(({ name }) => name.split(' ').slice(0, 1).join(''))), 'help'],
    ],
    [
      ['ts', 's'],
      ['status', 'show', 'switchover', 'setup'],
    ],
    [
      ['ts', 'show', ''],
      ['server', 'group', 'monitor', 'lease', 'address', 'notifications'],
    ],
    [
      ['ts', 'show', 'server', '--'],
      ['--group', '--wide', '--json', '--monitor', '--config', '--key-file', '--color'],
    ],
    [['ts', 'show', 'server', '10.0.0.5', '--j'], ['--json']],
    [['ts', 'completion', 'z'], ['zsh']],
    [['ts', 'show', 'server', ''], SERVERS],
    [['ts', 'add', 'server', '10.0.0.6', '10.0.0.'], SERVERS],
    [['ts', 'show', 'server', '--group', ''], ['telemetry']],
  ] as const) {
    it(`of "${words.join(' ')}" in bash is ${expected.join(' ')}`, async () => {
      expect(await inBash(words)).to.deep.equal(expected);
    });
  }

  it('in bash offers files if no word matches', async () => {
    expect(renderCompletion('bash', COMMANDS)).to.match(/^complete -o default -F _ts ts$/m);
    expect(await inBash(['ts', 'check', 'config', ''])).to.deep.equal(['']);
  });

  for (const [typed, completed] of [
    ['ts sho', 'ts show'],
    ['ts show group --group ', 'ts show group --group telemetry'],
    ['ts check config /etc/hostn', 'ts check config /etc/hostname'],
  ] as const) {
    it(`in zsh completes "${typed}" to "${completed}" at the first TAB of a shell`, async () => {
      expect(await inZsh(typed)).to.equal(completed);
    });
  }
});
