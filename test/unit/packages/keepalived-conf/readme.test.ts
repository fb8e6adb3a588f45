import { expect } from 'chai';
import { inlineCode } from '../../../kit/source/markdown.js';
import { readText } from '../../../kit/source/source-tree.js';

describe('the keepalived-conf README', () => {
  it('describes every field of a plan', () => {
    const fields = [...readText('packages/keepalived-conf/plan/plan.ts').matchAll(/^ {2}readonly (\w+)\??:/gm)];
    const named = new Set(
      inlineCode(readText('packages/keepalived-conf/README.md')).map((code) => code.split('.').at(-1)),
    );
    expect(fields).to.have.length.above(15);
    expect(fields.map((match) => match[1]).filter((name) => !named.has(name))).to.deep.equal([]);
  });
});
