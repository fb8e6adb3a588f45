import { existsSync, readFileSync } from 'node:fs';
import { dirname, join, normalize } from 'node:path';
import { expect } from 'chai';
import { COMMANDS } from '../../src/cli/sections.js';
import { flagsOf } from '../../src/cli/commands/definition.js';
import { loadConfig } from '../../src/config/load.js';
import { ROOT } from '../../tools/root.js';
import { fencedBlocks, headingIds, inlineCode, linksOf } from '../kit/source/markdown.js';
import { listFiles, readText } from '../kit/source/source-tree.js';

const PAGES = listFiles('.', '.md').map((path) => ({ path: normalize(path), text: readText(path) }));
/** Every file that a configuration names exists here. */
const SURROUNDINGS = {
  hostName: 'ts01',
  isOwnAddress: (host: string) => host === '10.0.0.5',
  readReferencedFile: () => ({ text: '-----BEGIN a secret or a certificate', isWorldAccessible: false }),
};
const SCRIPTS = Object.keys(readJson('package.json').scripts);

describe('the documents', () => {
  it('have only links that lead to a page and heading', () => {
    expect(strays(linksOf, leadsSomewhere)).to.deep.equal([]);
  });

  it('name only existing commands, with their own options', () => {
    expect(strays(commandsIn, (_path, command) => isCommand(command))).to.deep.equal([]);
  });

  it('name only files of the source that exist', () => {
    expect(strays(filesIn, (_path, file) => existsSync(join(ROOT, file)))).to.deep.equal([]);
  });

  it('name the packages with the version of package.json', () => {
    const { version } = readJson('package.json');
    const named = PAGES.flatMap(({ text }) => text.match(/(?<=\bquorate[-_:])\d+\.\d+\.\d+/g) ?? []);
    expect([...new Set(named)]).to.deep.equal([version]);
  });

  it('show only configurations that load', () => {
    const configs = PAGES.flatMap(({ path, text }) => configsIn(text).map((config) => ({ path, config })));
    expect(configs).to.have.length.above(0);
    for (const { path, config } of configs) {
      expect(loadConfig(config, path, SURROUNDINGS).groups).to.have.length.above(0);
    }
  });

  it('include six profiles that load', () => {
    const profiles = listFiles('conf/profiles', '.yaml');
    expect(profiles).to.have.length(6);
    for (const path of profiles) expect(loadConfig(readText(path), path, SURROUNDINGS).groups).to.have.length.above(0);
  });

  it('are all in the index, if they are below docs/', () => {
    const index = ['docs', 'docs/internals/adr'].flatMap((folder) =>
      linksOf(readText(`${folder}/README.md`)).map((target) => join(folder, target)),
    );
    const pages = PAGES.map(({ path }) => path).filter((path) => /^docs\/\w+\//.test(path));
    expect(pages.filter((path) => !index.includes(path))).to.deep.equal([]);
  });

  it('keep the README short, and the architecture on one page', () => {
    const lines = (path: string): number => readText(path).split('\n').length;
    expect(lines('README.md')).to.be.below(200);
    expect(lines('ARCHITECTURE.md')).to.be.below(105);
  });

  it('list every folder of the core in sentinel/README.md', () => {
    const named = new Set(inlineCode(readText('sentinel/README.md')));
    const entries = listFiles('sentinel', '.ts').map((path) => path.replace('sentinel/', '').replace(/\/.*/, '/'));
    expect(entries.filter((entry) => !named.has(entry))).to.deep.equal([]);
  });

  it('list every folder of the shell in ARCHITECTURE.md', () => {
    const text = readText('ARCHITECTURE.md');
    const folders = new Set(listFiles('src', '.ts').map((path) => path.split('/').slice(0, 2).join('/')));
    const missing = [...folders].filter((folder) => !folder.endsWith('.ts') && !text.includes(`\`${folder}/\``));
    expect(missing).to.deep.equal([]);
  });

  it('come with a systemd unit that starts an existing program, and does not restart it after a wrong configuration', () => {
    const unit = readText('conf/systemd/quorated.service');
    expect(unit).to.match(/^ExecStart=\/usr\/lib\/quorate\/bin\/quorated --config \/etc\/quorate\/quorate\.yaml$/m);
    expect(unit).to.match(/^RestartPreventExitStatus=64$/m);
    expect(existsSync(join(ROOT, 'bin/quorated'))).to.equal(true);
  });
});

/** `page: thing` for each thing on a page that is not right. */
function strays(find: (text: string) => readonly string[], isRight: (path: string, thing: string) => boolean) {
  const found = PAGES.flatMap(({ path, text }) => find(text).map((thing) => ({ path, thing })));
  expect(found).to.have.length.above(5);
  return found.filter(({ path, thing }) => !isRight(path, thing)).map(({ path, thing }) => `${path}: ${thing}`);
}

function filesIn(text: string): string[] {
  return inlineCode(text).filter((code) => /^(?:src|sentinel|test|conf|docs|bin|\.ci)\/[\w./-]+$/.test(code));
}

/** The configurations in YAML blocks, and those that shell commands write into a file. */
function configsIn(text: string): string[] {
  const written = fencedBlocks(text, '').flatMap((block) => [
    ...block.matchAll(/quorate\.yaml <<END\n([\s\S]*?)^END$/gm),
  ]);
  const blocks = [...fencedBlocks(text, 'yaml'), ...written.map((match) => match[1] ?? '')];
  return blocks.filter((block) => /^monitor:/m.test(block) && /^groups:/m.test(block));
}

function leadsSomewhere(page: string, target: string): boolean {
  if (/^https?:/.test(target)) return true;
  const [file = '', id] = target.split('#');
  const path = file === '' ? page : normalize(join(dirname(page), file));
  if (!existsSync(join(ROOT, path))) return false;
  return id === undefined || headingIds(readText(path)).includes(id);
}

/** The commands of our programs and of npm, from code blocks and from inline code. */
function commandsIn(text: string): string[] {
  const lines = fencedBlocks(text, '').flatMap((block) => block.split('\n'));
  const parts = [...lines, ...inlineCode(text)].flatMap((line) => line.split(/&&|\|\|?|;/));
  const commands = parts.map((part) =>
    part
      .trim()
      .replace(/^\$ /, '')
      .replace(/ +#.*$/, ''),
  );
  return commands.filter((command) =>
    /^(?:npm run \S|npm test\b|ts(?: |$)|bin\/\w|node bin\/|npx mocha )/.test(command),
  );
}

function isCommand(command: string): boolean {
  const words = command.split(/\s+/);
  if (words[0] === 'npm') return words[1] === 'test' || SCRIPTS.includes(words[2] ?? '');
  if (words[0] === 'npx') return words.slice(2).every((path) => existsSync(join(ROOT, path)));
  if (words[0] === 'node') return existsSync(join(ROOT, words[1] ?? ''));
  if (words[0]?.startsWith('bin/') && words[0] !== 'bin/ts') return existsSync(join(ROOT, words[0]));
  return isTs(words.slice(1));
}

/** The name alone, a help page, or a command with its own options. */
function isTs(words: readonly string[]): boolean {
  if (words.length === 0 || /^[-<[]/.test(words[0] ?? '')) return true;
  if (words[0] === 'help') return isTs(words.slice(1));
  const command =
    COMMANDS.find(({ name }) => name === words.slice(0, name.split(' ').length).join(' ')) ??
    COMMANDS.find(
      ({ name, isDefault }) =>
        isDefault === true && name.startsWith(`${words[0]} `) && words[1]?.startsWith('--') === true,
    );
  if (command === undefined) return COMMANDS.some(({ name }) => name.startsWith(`${words.join(' ')} `));
  const allowed = ['--help', ...flagsOf(command)];
  const own = words.includes('--') ? words.slice(0, words.indexOf('--')) : words;
  return own.filter((word) => word.startsWith('--')).every((word) => allowed.includes(word));
}

function readJson(path: string): { readonly version: string; readonly scripts: Readonly<Record<string, string>> } {
  return JSON.parse(readFileSync(join(ROOT, path), 'utf8'));
}
