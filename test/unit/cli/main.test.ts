import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { COMMANDS } from '../../../src/cli/command-list.js';
import { COMMON_OPTIONS, OPTIONS } from '../../../src/cli/option-list.js';
import { checkConfig } from '../../../src/cli/commands/host/check-config.js';
import { AppError } from '../../../src/platform/errors.js';
import { ts } from './ts-bed.js';

const ROOT = new URL('../../../', import.meta.url);

describe('ts', () => {
  for (const argv of [['--help'], ['help'], ['-h']]) {
    it(`${argv.join(' ')} has a line for every command, on one page`, async () => {
      const { exitCode, stdout } = await ts(argv);
      const lines = stdout.split('\n');
      for (const { name, summary } of COMMANDS) {
        expect(lines.filter((line) => line.startsWith(`  ${name} `) && line.endsWith(summary))).to.have.length(1);
      }
      for (const { flags } of Object.values(COMMON_OPTIONS)) expect(stdout).to.include(flags);
      expect(lines.length).to.be.below(70);
      expect(lines.filter((line) => line.length > 80)).to.deep.equal([]);
      expect(exitCode).to.equal(0);
    });
  }

  for (const { name, example, options } of COMMANDS) {
    it(`help ${name} shows its options and its example, as ${name} --help does`, async () => {
      const { exitCode, stdout } = await ts(['help', ...name.split(' ')]);
      expect(stdout)
        .to.match(new RegExp(`^Usage: ts ${name} `))
        .and.include(`Example:\n  ${example}\n`);
      for (const option of [...options.map((key) => OPTIONS[key]), COMMON_OPTIONS.monitor]) {
        expect(stdout).to.include(`  ${option.flags} `);
      }
      expect([exitCode, stdout]).to.deep.equal([0, (await ts([...name.split(' '), '--help'])).stdout]);
    });
  }

  it('--version prints the version of the package', async () => {
    const { version } = JSON.parse(readFileSync(new URL('package.json', ROOT), 'utf8')) as { version: string };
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
Its options: ts help add server
`,
    ],
    [['completion', 'fish'], 'There is one for bash and for zsh.'],
  ] as const) {
    it(`exits with 64 on "${argv.join(' ')}" and says what is wrong`, async () => {
      const { exitCode, stdout, stderr } = await ts(argv);
      expect([exitCode, stdout]).to.deep.equal([64, '']);
      expect(stderr).to.include(text);
    });
  }

  it('reports a defect with its stack and exits with 70', async () => {
    const broken = {
      write: () => {
        throw new Error('no terminal');
      },
    };
    const { exitCode, stderr } = await ts(['completion', 'bash'], { stdout: broken });
    expect(exitCode).to.equal(70);
    expect(stderr).to.match(/^ts: a defect of Quorate: Error: no terminal\n +at /);
  });

  describe('check config', () => {
    let directory: string;
    beforeEach(() => {
      directory = mkdtempSync(join(tmpdir(), 'ts config '));
    });
    afterEach(() => rmSync(directory, { recursive: true }));

    it('accepts a correct file', async () => {
      const file = join(directory, 'quorate.yaml');
      writeFileSync(
        file,
        'monitor: { address: 10.0.0.5 }\ngroups: [{ name: telemetry, engine: redis, servers: [10.0.0.5:6379] }]\n',
      );
      const { exitCode, stdout } = await ts(['check', 'config', file]);
      expect([exitCode, stdout]).to.deep.equal([
        0,
        `${file} is right: monitor 10.0.0.5:26379, groups telemetry (1 server)\n`,
      ]);
    });

    it('names every mistake in a file, and exits with 64', async () => {
      const file = join(directory, 'quorate.yaml');
      writeFileSync(
        file,
        'monitor: { address: ts01 }\ngroups: [{ name: telemetry, servers: [10.0.0.5], down_afer: 5s }]\n',
      );
      const { exitCode, stdout, stderr } = await ts(['check', 'config', file]);
      expect([exitCode, stdout]).to.deep.equal([64, '']);
      expect(stderr)
        .to.include('monitor.address')
        .and.to.include('down_after')
        .and.to.match(/\nCorrect these lines\.\n$/);
    });

    it('requires the name of a file', async () => {
      const { exitCode, stderr } = await ts(['check', 'config', join(directory, 'none')]);
      expect(exitCode).to.equal(64);
      expect(stderr).to.match(/\nName the file, as in: ts check config \/etc\/quorate\/quorate\.yaml\n$/);
    });

    for (const closed of ['quorate.yaml', 'secret']) {
      it(`asks to be run as root when this user may not read ${closed}`, async () => {
        const file = join(directory, 'quorate.yaml');
        writeFileSync(
          file,
          'monitor: { address: 10.0.0.5, secret_file: secret }\ngroups: [{ name: t, engine: redis, servers: [10.0.0.5] }]\n',
        );
        writeFileSync(join(directory, 'secret'), 'sixteen characters and more');
        chmodSync(directory, 0o755);
        chmodSync(join(directory, closed), 0);
        const io = { stdout: process.stdout, stderr: process.stderr, env: {} };
        // The command is loaded already: nobody may not be allowed to read the source.
        const refusal = await asNobody(() => checkConfig(io, file, {}).catch((error: unknown) => error));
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
  const page = readFileSync(new URL('docs/reference/ts.md', ROOT), 'utf8');

  it('explains every command and every option, and no other', () => {
    const headings = [...page.matchAll(/^### ts ([a-z -]+?)(?: [[<A-Z].*)?$/gm)].map(([, name]) => name);
    expect(headings).to.deep.equal(COMMANDS.map(({ name }) => name));
    const options = new Set([...page.matchAll(/`--([a-z-]+)/g)].map(([, name]) => name));
    expect([...options]).to.have.members([...Object.keys(OPTIONS), ...Object.keys(COMMON_OPTIONS), 'help', 'version']);
  });
});
