import { expect } from 'chai';
import fc from 'fast-check';
import { BLOCKS } from '../../../packages/keepalived-conf/schema/blocks.js';
import { printModel } from '../../../packages/keepalived-conf/model/print.js';
import { TOP_KEYWORDS } from '../../../packages/keepalived-conf/schema/keywords.js';
import { parse } from '../../../packages/keepalived-conf/syntax/parse.js';
import { formatProblem } from '../../../packages/keepalived-conf/syntax/problem.js';
import { renderFiles } from '../../../packages/keepalived-conf/plan/render.js';
import { validate } from '../../../packages/keepalived-conf/validate/validate.js';
import {
  ACCEPTED,
  REFUSED_BLOCKS,
  WARNED,
  REFUSED_INSTANCES,
} from '../../unit/packages/keepalived-conf/validate/cases.js';
import { globals, instances } from '../../unit/packages/keepalived-conf/arbitraries.js';
import { PLANS } from '../../unit/packages/keepalived-conf/plan/plans.js';
import { readSamples } from './samples.js';
import { checkWithKeepalived } from './keepalived-check.js';

const errorsOf = (text: string): string[] =>
  validate(parse({ text, configId: 'there' }))
    .filter(({ severity }) => severity === 'error')
    .map(formatProblem);

describe('keepalived -t', function () {
  it('accepts every valid test case', () => {
    for (const text of ACCEPTED) expect(checkWithKeepalived(text), text).to.deep.equal({ code: 0, output: '' });
  });

  it('rejects every invalid test case', () => {
    for (const [text, says] of [...REFUSED_INSTANCES, ...REFUSED_BLOCKS, ...WARNED]) {
      expect(checkWithKeepalived(text).code, `${says}\n${text}`).to.be.oneOf([2, 5]);
    }
  });

  it('refuses each shipped sample in which the validator finds an error, and accepts the others', () => {
    let accepted = 0;
    for (const { path, text } of readSamples()) {
      const { code, output } = checkWithKeepalived(text);
      const errors = errorsOf(text);
      if (errors.length > 0) expect(code, `${path}: ${errors.join()}`).to.not.equal(0);
      if (code === 0) expect(errors, `${path}: ${output}`).to.deep.equal([]);
      accepted += Number(code === 0);
    }
    expect(accepted, 'samples that keepalived accepts').to.be.above(10);
  });

  it('accepts the text that is printed from random values, and so does the validator', () => {
    const files = fc.tuple(globals(), instances()).map((blocks) => printModel(blocks));
    fc.assert(
      fc.property(files, (text) => {
        const errors = errorsOf(text);
        const { code, output } = checkWithKeepalived(text);
        expect(code === 0, `${text}\n${output}\n${errors.join('\n')}`).to.equal(errors.length === 0);
      }),
      { numRuns: 100 },
    );
  });

  it('accepts the files of every host of a plan', () => {
    for (const plan of PLANS) {
      for (const { host, text } of renderFiles(plan)) {
        expect(checkWithKeepalived(text), `${host}\n${text}`).to.deep.equal({ code: 0, output: '' });
      }
    }
  });

  it('knows every keyword that the package knows', () => {
    const blocks = Object.entries(BLOCKS).flatMap(([kind, { fields, otherKeywords, isNamed }]) =>
      [...Object.keys(fields), ...otherKeywords].map(
        (keyword) => `${kind}${isNamed ? ' N' : ''} {\n${keyword} 1\n}\n}\n`,
      ),
    );
    for (const text of [...blocks, ...TOP_KEYWORDS.map((keyword) => `${keyword} 1 {\n}\n`)]) {
      const keyword = /\n(\w+) 1\n/.exec(text)?.[1] ?? text.split(' ')[0];
      expect(checkWithKeepalived(text).output, text).to.not.contain(`Unknown keyword '${keyword}'`);
    }
  });
});
