import { chmodSync, readFileSync, writeFileSync } from 'node:fs';
import { expect } from 'chai';
import { COMMANDS, SECTIONS } from '../../../src/cli/sections.js';
import {
  defineCommand,
  flagsOf,
  GLOBAL_OPTIONS,
  usageOf,
  type OptionTable,
} from '../../../src/cli/commands/definition.js';
import { checkConfig } from '../../../src/cli/commands/host/check-config.js';
import { AppError } from '../../../src/platform/errors.js';
import { ROOT } from '../../../tools/root.js';
import { ts } from './ts-bed.js';
import { useTempDirectory } from '../../kit/temp-directory.js';

describe('ts', () => {
  for (const argv of [['--help'], ['help'], ['-h']]) {
    it(`${argv.join(' ')} has a line for every command or family, in five sections`, async () => {
      const { exitCode, stdout } = await ts(argv);
      const lines = stdout.split('\n');
      for (const { name, summary } of Object.values(SECTIONS).flat()) {
        expect(lines.filter((line) => line.startsWith(`  ${name} `) && line.endsWith(summary))).to.have.length(1);
      }
      expect(lines).to.include.members(['Look:', 'Move the master:', 'Maintain:', 'Set up:', 'Tools:']);
      expect(stdout).to.not.include('show lease');
      for (const flags of Object.keys(GLOBAL_OPTIONS)) expect(stdout).to.include(flags);
      expect(lines.length).to.be.below(75);
      expect(lines.filter((line) => line.length > 80)).to.deep.equal([]);
      expect(exitCode).to.equal(0);
    });
  }

  for (const { name, example, options } of COMMANDS) {
    it(`help ${name} shows its options and its example, as ${name} --help does`, async () => {
      const { exitCode, stdout } = await ts(['help', ...name.split(' ')]);
      expect(stdout)
        .to.match(new RegExp(`^Usage: ts ${name} `))
        .and.include(`Example:\n  ts ${example}\n`);
      for (const flags of Object.keys({ ...options, ...GLOBAL_OPTIONS })) {
        expect(stdout).to.include(`  ${flags} `);
      }
      expect([exitCode, stdout]).to.deep.equal([0, (await ts([...name.split(' '), '--help'])).stdout]);
    });
  }

  it('lists every member of a family in the help of that family', async () => {
    for (const { name, summary } of COMMANDS.filter((each) => each.name.includes(' '))) {
      const { stdout } = await ts(['help', name.replace(/ .*/, '')]);
      expect(stdout).to.include(`  ${name} `).and.include(summary).and.not.match(/.{81}/);
    }
  });

  it('does not compile an action that needs an undeclared option', () => {
    const run = async (_io: unknown, _options: { readonly wide: boolean | undefined }) => 0;
    const command = { name: 'a', summary: '', example: '' };
    defineCommand({ ...command, options: { '--wide': '' }, run });
    // @ts-expect-error The option is misspelled.
    defineCommand({ ...command, options: { '--wid': '' }, run });
    // @ts-expect-error The option has another type.
    defineCommand({ ...command, options: { '--wide <columns>': '' }, run });
  });

  it('--version prints the version of the package', async () => {
    const { version } = JSON.parse(readFileSync(`${ROOT}package.json`, 'utf8')) as { version: string };
    const { exitCode, stdout } = await ts(['--version']);
    expect([exitCode, stdout]).to.deep.equal([0, `${version}\n`]);
  });

  for (const [argv, text] of [
    [[], 'Usage: ts'],
    [['show'], 'Usage: ts show'],
    [['shwo'], "ts: unknown command 'shwo' (Did you mean show?) [E_USAGE]\nSee ts --help.\n"],
    [['show', 'sever'], "ts: unknown command 'sever' (Did you mean server?) [E_USAGE]\nSee ts help show.\n"],
    [['help', 'show', 'sever'], 'ts: there is no command "ts show sever" [E_USAGE]\nSee ts --help.\n'],
    [['show', 'server', '--jsn'], "ts: unknown option '--jsn' (Did you mean --json?) [E_USAGE]\n"],
    [['show', 'server', 'a', 'b'], 'too many arguments'],
    [['show', 'server', '--group'], "option '--group <name>' argument missing"],
    [
      ['add', 'server'],
      `ts: missing required argument 'addresses' [E_USAGE]
Usage: ts add server [options] <addresses...>
Example: ts add server 10.0.0.6 10.0.0.5 10.0.0.7
Options: ts help add server
`,
    ],
    [['completion', 'fish'], 'Use bash or zsh.'],
  ] as const) {
    it(`exits with 64 on "${argv.join(' ')}" and explains the error`, async () => {
      const { exitCode, stdout, stderr } = await ts(argv);
      expect([exitCode, stdout]).to.deep.equal([64, '']);
      expect(stderr).to.include(text);
    });
  }

  it('reports a bug with its stack and exits with 70', async () => {
    const broken = {
      write: () => {
        throw new Error('no terminal');
      },
    };
    const { exitCode, stderr } = await ts(['completion', 'bash'], { stdout: broken });
    expect(exitCode).to.equal(70);
    expect(stderr).to.match(/^ts: internal error: Error: no terminal\n +at /);
  });

  describe('check config', () => {
    const at = useTempDirectory('ts config ');

    /** Writes a file with one group, and returns its path. */
    function configure(monitor: string, group = 'engine: redis, servers: [10.0.0.5:6379]'): string {
      writeFileSync(at('quorate.yaml'), `monitor: { ${monitor} }\ngroups: [{ name: telemetry, ${group} }]\n`);
      return at('quorate.yaml');
    }

    it('accepts a correct file', async () => {
      const file = configure('address: 10.0.0.5');
      expect(await ts(['check', 'config', file])).to.include({
        exitCode: 0,
        stdout: `${file} is valid: monitor 10.0.0.5:26379, groups telemetry (1 server)\n`,
      });
    });

    it('names every error in a file, and exits with 64', async () => {
      const file = configure('address: 10.0.5', 'servers: [10.0.0.5], down_afer: 5s');
      const { exitCode, stdout, stderr } = await ts(['check', 'config', file]);
      expect([exitCode, stdout]).to.deep.equal([64, '']);
      expect(stderr)
        .to.include('monitor.address')
        .and.to.include('down_after')
        .and.to.match(/\nFix these errors\.\n$/);
    });

    it('requires the name of a file', async () => {
      const { exitCode, stderr } = await ts(['check', 'config', at('none')]);
      expect(exitCode).to.equal(64);
      expect(stderr).to.match(/\nSpecify the file, for example: ts check config \/etc\/quorate\/quorate\.yaml\n$/);
    });

    for (const closed of ['quorate.yaml', 'secret']) {
      it(`asks to be run as root when this user may not read ${closed}`, async () => {
        const file = configure('address: 10.0.0.5, secret_file: secret');
        writeFileSync(at('secret'), 'sixteen characters and more');
        chmodSync(at(), 0o755);
        chmodSync(at(closed), 0);
        const io = { stdout: process.stdout, stderr: process.stderr, env: {} };
        // The command is already loaded, because the user `nobody` may be unable to read the source.
        const refusal = await asNobody(() =>
          checkConfig(io, file, { offline: false, json: false }).catch((error: unknown) => error),
        );
        expect(refusal)
          .to.be.instanceOf(AppError)
          .with.property('hint')
          .that.matches(/^Run this command as root[.:]/);
      });
    }
  });
});

/** Runs a function as an ordinary user: as `nobody` if the tests run as root. */
async function asNobody<T>(run: () => Promise<T>): Promise<T> {
  const isRoot = process.geteuid?.() === 0;
  if (isRoot) process.seteuid?.(65_534);
  try {
    return await run();
  } finally {
    if (isRoot) process.seteuid?.(0);
  }
}

describe('docs/reference/ts.md', () => {
  const file = `${ROOT}docs/reference/ts.md`;
  const page = (): string => readFileSync(file, 'utf8');

  it('has the usage and options of every command, as defined (UPDATE_DOCS=1 writes them)', () => {
    if (process.env['UPDATE_DOCS'] === '1') writeFileSync(file, regenerate(page()));
    expect(page()).to.equal(regenerate(page()));
  });

  it('mentions only options that exist', () => {
    const mentioned = new Set(page().match(/(?<=`)--[a-z-]+/g));
    expect([...COMMANDS.flatMap(flagsOf), '--help', '--version']).to.include.members([...mentioned]);
  });
});

/** Rewrites headings, usage lines and option tables, and keeps the prose below them. */
function regenerate(page: string): string {
  const generated = /^(?:Usage: .*\n\n)?(?:\| option .*\n(?:\|.*\n)+\n)?/;
  const proseOf = (heading: string) =>
    page.split(`\n${heading}\n\n`)[1]?.split(/^##+ /m)[0]?.replace(generated, '') ?? '';
  const part = (heading: string, text: string) => `${heading}\n\n${text}${proseOf(heading)}`;
  const sections = Object.entries(SECTIONS).flatMap(([title, entries]) => [
    `## Commands: ${title}\n\n`,
    ...entries
      .flatMap((entry) => ('commands' in entry ? entry.commands : entry))
      .map((each) => part(`### ts ${each.name}`, `Usage: \`ts ${usageOf(each)}\`\n\n${tableOf(each.options)}`)),
  ]);
  return page.replace(
    /^## Commands[^]*(?=^## Errors)/m,
    () => sections.join('') + part('## Global options', tableOf(GLOBAL_OPTIONS)),
  );
}

function tableOf(options: OptionTable): string {
  const rows = Object.entries(options).map(([flags, help]) => `| \`${flags}\` | ${help} |\n`);
  return rows.length === 0 ? '' : `| option | meaning |\n| --- | --- |\n${rows.join('')}\n`;
}
