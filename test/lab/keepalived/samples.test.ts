import { expect } from 'chai';
import { parse } from '../../../packages/keepalived-conf/syntax/parse.js';
import { print } from '../../../packages/keepalived-conf/syntax/tree.js';
import { readSamples } from './samples.js';

describe('the samples that keepalived ships', () => {
  it('keep every byte when they are parsed and printed, and have no errors in their structure', () => {
    const samples = readSamples();
    expect(samples).to.have.length.above(20);
    for (const { path, text } of samples) {
      const document = parse({ text, file: path });
      expect(print(document), path).to.equal(text);
      expect(document.problems, path).to.deep.equal([]);
    }
  });
});
