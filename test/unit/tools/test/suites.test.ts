import { matchesGlob } from 'node:path';
import { expect } from 'chai';
import { parse } from 'yaml';
import { SUITES, chooseSuites, namesUpTo } from '../../../../tools/test/suites.js';
import { listFiles, readText } from '../../../kit/source/source-tree.js';

const NAMES = SUITES.map(({ name }) => name);
const PATTERNS = SUITES.flatMap(({ name, stage, work }) =>
  work.kind === 'mocha' ? work.files.map((pattern) => ({ name, stage, pattern })) : [],
);

describe('the table of test suites', () => {
  const [short, long] = [listFiles('test', '.test.ts'), listFiles('test', '.long.ts')];
  const matching = (file: string) => PATTERNS.filter(({ pattern }) => matchesGlob(file, pattern));

  it('has each long file in exactly one suite, which npm test does not run', () => {
    expect(long).not.to.be.empty;
    const stagesOf = (file: string) => matching(file).map(({ stage }) => stage);
    expect(long.filter((file) => stagesOf(file).join() !== 'all')).to.deep.equal([]);
  });

  it('has each other test file in exactly one suite of npm test', () => {
    const strays = short.filter((file) => matching(file).filter(({ stage }) => stage !== 'all').length !== 1);
    expect(strays).to.deep.equal([]);
  });

  it('has no pattern that matches nothing', () => {
    const unused = PATTERNS.filter(({ pattern }) => ![...long, ...short].some((file) => matchesGlob(file, pattern)));
    expect(unused).to.deep.equal([]);
  });

  it('has no pattern with braces alone, which mocha would take for the name of a file', () => {
    expect(PATTERNS.filter(({ pattern }) => pattern.includes('{') && !pattern.includes('*'))).to.deep.equal([]);
  });

  it('has distinct names, and lists each suite below the one that it comes after', () => {
    expect([...new Set(NAMES)]).to.deep.equal(NAMES);
    const misplaced = SUITES.filter(({ after }, at) => after !== undefined && !NAMES.slice(0, at).includes(after));
    expect(misplaced).to.deep.equal([]);
  });

  it('needs no right and no installation for npm run check', () => {
    const suites = chooseSuites(SUITES, namesUpTo('check'));
    expect(suites.flatMap(({ needs = [], setup = [] }) => [...needs, ...setup])).to.be.empty;
  });

  it('names only scripts of package.json and purposes of bin/setup', () => {
    const scripts = Object.keys(JSON.parse(readText('package.json')).scripts);
    for (const { work, setup = [] } of SUITES) {
      if (work.kind === 'command') expect(scripts).to.include(work.command()[3]);
      for (const command of setup.filter((words) => words.includes('bin/setup')))
        expect(readText('bin/setup')).to.match(new RegExp(`^  ${command.at(-1)}: `, 'm'));
    }
  });

  it('has a nightly job for each suite that npm test does not run', () => {
    const { jobs } = parse(readText('.github/workflows/nightly.yml'));
    expect(jobs.suite.strategy.matrix.suite).to.deep.equal(NAMES.filter((name) => !namesUpTo('test').includes(name)));
  });
});
