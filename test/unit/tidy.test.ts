import { existsSync } from 'node:fs';
import { dirname, join, normalize, relative } from 'node:path';
import { expect } from 'chai';
import { RULES } from '../../tools/simulator/model/rules.js';
import { ROOT } from '../../tools/root.js';
import { inlineCode } from '../kit/source/markdown.js';
import { findCycle, importsOf, targetsOf } from '../kit/source/source-imports.js';
import { functionsOf } from '../kit/source/source-functions.js';
import { listFiles, placesOf, readSources, readText, type SourceFile } from '../kit/source/source-tree.js';

const CORE = readSources('sentinel');
const SHELL = [...readSources('src'), ...readSources('packages')];
const TESTS = readSources('test');
const TOOLS = readSources('tools');
const PRODUCT = [...CORE, ...SHELL];
/** The simulator judges the product, so its code follows the same rules. */
const STRICT = [...PRODUCT, ...readSources('tools/simulator')];
const EVERYTHING = [...PRODUCT, ...TESTS, ...TOOLS];

describe('the source', () => {
  it('has every file of src/ in a folder', () => {
    expect(SHELL.filter(({ path }) => dirname(path) === 'src').map(({ path }) => path)).to.deep.equal([]);
  });

  it('has no function over 70 lines or with more than four parameters', () => {
    const functions = STRICT.flatMap(functionsOf);
    expect(functions.length).to.be.above(1000);
    expect(placesWhere(functions, ({ lines }) => lines > 70)).to.deep.equal([]);
    expect(placesWhere(functions, ({ parameters }) => parameters > 4)).to.deep.equal([]);
  });

  it('has no files or folders with names such as utils or helpers', () => {
    const names = EVERYTHING.flatMap(({ path }) => path.split(/[/.-]/));
    expect(names.filter((name) => /^(utils?|helpers?|common|misc|managers?|services?|base)$/.test(name))).to.be.empty;
  });

  const FORBIDDEN: readonly (readonly [what: string, pattern: RegExp, part: 'text' | 'code', files: SourceFile[]])[] = [
    ['any', /(?<![.\w])any\b(?!:)/, 'code', STRICT],
    ['non-null assertion', /[\w)\]]!(?!=)/, 'code', STRICT],
    [
      'suppressed compiler or linter error',
      /@ts-(?:ignore|expect-error|nocheck)|(?:oxlint|eslint)-disable|biome-ignore/,
      'text',
      STRICT,
    ],
    ['default export', /\bexport\s+default\b/, 'code', EVERYTHING],
    ['barrel', /\bexport\s+\*/, 'code', EVERYTHING],
    ['module-level variable', /^(?:export )?(?:let|var)\b/m, 'code', STRICT],
    ['result of JSON.parse with a type assertion', /\bJSON\.parse\([^;]*\)\s+as\b/, 'code', STRICT],
    ['repeating timer', /\bsetInterval\b/, 'code', STRICT],
    ['empty catch', /\bcatch\s*(?:\([^)]*\))?\s*\{\s*\}/, 'text', STRICT],
    ['test with .only or .skip', /\b(?:it|describe)\.(?:only|skip)\b/, 'code', TESTS],
  ];
  for (const [what, pattern, part, files] of FORBIDDEN) {
    it(`has no ${what}`, () => {
      expect(placesOf(pattern, part, files)).to.deep.equal([]);
    });
  }

  it('has no banner, no reminder and no marker of unfinished work in its comments', () => {
    const banner = /^\s*(?:\/\/|\/?\*)+\s*[-=*#~_+]{4,}/m;
    const reminder = /\b(?:TODO|FIXME|XXX|HACK|WIP)\b/;
    expect([banner, reminder].flatMap((pattern) => placesOf(pattern, 'comments', EVERYTHING))).to.deep.equal([]);
  });
});

describe('the borders', () => {
  it('let the core import only from itself', () => {
    const isOwn = (path: string, specifier: string): boolean =>
      specifier.startsWith('.') && join(dirname(path), specifier).startsWith('sentinel/');
    const foreign = CORE.flatMap((file) => importsOf(file).filter((specifier) => !isOwn(file.path, specifier)));
    expect(foreign).to.deep.equal([]);
  });

  it('let the shell reach the core only through its public interface', () => {
    const side = SHELL.flatMap((file) =>
      importsOf(file).filter((specifier) => /\/sentinel\/(?!index\.js$)/.test(specifier)),
    );
    expect(side).to.deep.equal([]);
  });

  it('let the policy reach the kernel only through its interface', () => {
    const policy = CORE.filter(({ path }) => !path.startsWith('sentinel/kernel/'));
    const side = policy.flatMap((file) =>
      importsOf(file).filter((specifier) => /\/kernel\/(?!index\.js$)/.test(specifier)),
    );
    expect(side).to.deep.equal([]);
  });

  it('let the core ask only for rules that the simulator can disable', () => {
    const asked = CORE.flatMap(({ text }) =>
      [...text.matchAll(/isRuleOn\([\w.]+, '([\w-]+)'\)/g)].map(([, rule]) => rule),
    );
    expect([...new Set(asked), 'persist-before-send']).to.have.members(Object.keys(RULES));
  });

  it('keep tests and tools out of the product', () => {
    expect(PRODUCT.filter((file) => importsOf(file).some((specifier) => /\/(?:test|tools)\//.test(specifier)))).to.be
      .empty;
  });

  it('allow no cycles of imports, not even of types', () => {
    expect(findCycle(STRICT)).to.equal(null);
  });

  it('let each folder import only from the folders below it', () => {
    expect(findCycle(PRODUCT, dirname)).to.equal(null);
    expect(findCycle(PRODUCT, (path) => path.split('/').slice(0, 2).join('/'))).to.equal(null);
  });

  it('are as the pages list the folders: each below those that it uses', () => {
    const rowsOf = (page: string, row: RegExp) =>
      [...readText(page).matchAll(row)].flatMap(([text]) => inlineCode(text));
    const shell = rowsOf('ARCHITECTURE.md', /^\| `(?:sentinel|packages|src)\/[^|]*\|/gm);
    const core = rowsOf('sentinel/README.md', /^\| \*\*`\w+\/`/gm).map((folder) => `sentinel/${folder}`);
    for (const folders of [shell, core]) {
      expect(folders).to.have.length.above(8);
      const placeOf = (path: string): number => folders.findIndex((folder) => path.startsWith(folder));
      const upward = PRODUCT.filter(({ path }) => placeOf(path) >= 0).flatMap((file) =>
        targetsOf(file)
          .filter((target) => placeOf(target) > placeOf(file.path))
          .map((target) => `${file.path} uses ${target}`),
      );
      expect(upward).to.deep.equal([]);
    }
  });

  it('let only the main programs end the process', () => {
    const others = SHELL.filter(({ path }) => !path.startsWith('src/main/'));
    expect(placesOf(/\bprocess\.(?:env|exit|exitCode|argv|cwd|chdir|on|once|std\w+|umask)\b/, 'code', others)).to.be
      .empty;
  });

  it('let only one file use the timers of Node', () => {
    const files = SHELL.filter(
      ({ path, code }) =>
        !/^(?:src\/ports\/page\/browser|packages\/client)\//.test(path) &&
        /\bset(?:Timeout|Interval|Immediate)\b/.test(code),
    );
    expect(files.map(({ path }) => path)).to.deep.equal(['src/platform/timers.ts']);
  });
});

describe('the tests', () => {
  it('mirror the tree, if they are unit tests', () => {
    const strays = listFiles('test/unit', '.test.ts').filter((path) => {
      const folder = relative('test/unit', dirname(path));
      return !['.', 'src', 'test'].some((top) => existsSync(join(ROOT, top, folder)));
    });
    expect(strays).to.deep.equal([]);
  });

  it('have titles that state facts', () => {
    expect(placesOf(/\b(?:it|describe)\(\s*['"`][^\n]*\bshould\b/, 'text', TESTS)).to.deep.equal([]);
  });

  it('never sleep', () => {
    const unit = TESTS.filter(({ path }) => path.startsWith('test/unit/'));
    expect(placesOf(/\bsleep\(|\bawait\s+setTimeout\(/, 'code', unit)).to.deep.equal([]);
  });
});

describe('the pages', () => {
  const PAGES = [...new Set(['.md', '.yaml', '.yml', '.service', '.conf', '.json'].flatMap(pagesOf))];

  it("name no path of a developer's machine, and no private registry", () => {
    const paths = /(?:^|[\s"'`(=])\/(?:work|root|tmp\/p|home\/[a-z]+)\//m;
    const registries = /https?:\/\/[^\s/)]*(?:registry|artifactory|nexus|verdaccio)[^\s/)]*/;
    const found = PAGES.filter((path) => paths.test(readText(path)) || registries.test(readText(path)));
    expect([...found, ...placesOf(paths, 'text', PRODUCT), ...placesOf(registries, 'text', EVERYTHING)]).to.be.empty;
  });

  it('have no marker of unfinished work', () => {
    expect(PAGES.filter((path) => /\b(?:TODO|FIXME|TBD)\b/.test(readText(path)))).to.deep.equal([]);
  });

  it('have no marker of a merge conflict, nor has the source', () => {
    const files = [...PAGES, ...EVERYTHING.map(({ path }) => path)];
    expect(files.filter((path) => /^(?:<{7}|>{7}) /m.test(readText(path)))).to.deep.equal([]);
  });
});

function pagesOf(ending: string): string[] {
  return listFiles('.', ending)
    .map((path) => normalize(path))
    .filter((path) => path !== 'package-lock.json');
}

function placesWhere<T extends { readonly place: string }>(items: readonly T[], test: (item: T) => boolean): string[] {
  return items.filter(test).map(({ place }) => place);
}
