import { expect } from 'chai';
import { parse } from 'yaml';
import { SUITES, chooseSuites, filesOf, namesUpTo, type Suite } from '../../../../tools/test/suites.js';
import { listFiles, readText } from '../../../kit/source/source-tree.js';

const NAMES = SUITES.map(({ name }) => name);

describe('the table of test suites', () => {
  const FILES = SUITES.map((suite) => ({ suite, files: filesOf(suite) }));
  const suitesOf = (file: string) => FILES.filter(({ files }) => files.includes(file)).map(({ suite }) => suite);
  const testFiles = (end: string) => ['test', 'tools'].flatMap((top) => listFiles(top, end));

  it('has each long file in exactly one suite, which npm test does not run', () => {
    const stagesOf = (file: string) => suitesOf(file).map(({ stage }) => stage);
    expect(testFiles('.long.ts')).not.to.be.empty;
    expect(testFiles('.long.ts').filter((file) => stagesOf(file).join() !== 'all')).to.deep.equal([]);
  });

  it('has each other test file in exactly one suite that .ci/run runs', () => {
    const isInCi = ({ name, stage }: Suite) =>
      stage !== 'all' || new RegExp(`suites\\+?=\\(${name}\\)`).test(readText('.ci/run'));
    expect(testFiles('.test.ts').filter((file) => suitesOf(file).filter(isInCi).length !== 1)).to.deep.equal([]);
  });

  it('runs each file in full in some suite, if it has long tests or sweeps', () => {
    const partial = testFiles('.test.ts').filter((file) => /@long|bySuite\(/.test(readText(file)));
    const isLong = ({ work }: Suite) => work.kind === 'mocha' && !work.isShort;
    expect(partial.filter((file) => !suitesOf(file).some(isLong))).to.deep.equal([]);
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
