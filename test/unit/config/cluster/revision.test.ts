import { createHash } from 'node:crypto';
import { deflateSync } from 'node:zlib';
import { expect } from 'chai';
import { MAX_VALUE_LENGTH } from '../../../../sentinel/index.js';
import {
  decodeRevision,
  encodeRevision,
  MAX_REVISION_BYTES,
  nextRevision,
  revisionOfFile,
} from '../../../../src/config/cluster/revision.js';

const AUTHOR = { at: '2026-01-01T00:00:00.000Z', by: 'ann', reason: '' };

function documentOf(count: number, nameOf = (index: number) => `cache-${index}`) {
  const groups = Array.from({ length: count }, (_, index) => ({
    name: nameOf(index),
    engine: 'redis',
    servers: [5, 6, 7].map((host) => `db${host}.storage.example.org:${10_000 + index}`),
  }));
  return { groups };
}

describe('the encoding of a revision', () => {
  const empty = revisionOfFile({});

  it('holds 3,000 groups in a small text, and drops the history that does not fit', () => {
    const first = nextRevision(empty, { document: documentOf(3000) }, AUTHOR);
    const second = nextRevision(first, { document: documentOf(3001) }, AUTHOR);
    const encoded = encodeRevision(second);
    expect(encoded.text.length).to.be.below(MAX_VALUE_LENGTH / 3);
    expect(decodeRevision(encoded)).to.deep.equal({ ...second, history: second.history.slice(1) });
  });

  it('leaves a small one readable', () => {
    const revision = nextRevision(empty, { document: documentOf(3) }, AUTHOR);
    expect(encodeRevision(revision).text).to.contain('cache-2');
    expect(decodeRevision(encodeRevision(revision))).to.deep.equal(revision);
  });

  it('refuses a document that is too large, before or after compression', () => {
    const random = (index: number) => createHash('sha512').update(`${index}`).digest('base64');
    for (const document of [documentOf(8000), documentOf(3500, random)])
      expect(() => encodeRevision({ ...empty, document })).to.throw('too large');
  });

  it('does not expand a text beyond the limit', () => {
    const { text } = encodeRevision(empty);
    const padded = (bytes: number) => deflateSync(text.padEnd(bytes)).toString('base64');
    expect(decodeRevision({ revision: 1, level: 1, text: padded(MAX_REVISION_BYTES) })).to.not.equal(null);
    expect(decodeRevision({ revision: 1, level: 1, text: padded(MAX_REVISION_BYTES + 1) })).to.equal(null);
  });
});
