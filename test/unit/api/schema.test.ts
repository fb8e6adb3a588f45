import { expect } from 'chai';
import { factDocumentSchema } from '../../../src/api/fact.js';
import { groupDocument, groupDocumentSchema } from '../../../src/api/group.js';
import { NOW_UNIX_MS, sampleSnapshot } from '../../kit/monitor/sample-snapshot.js';

describe('a document schema', () => {
  const group = groupDocument({ snapshot: sampleSnapshot(), engine: 'redis', nowUnixMs: NOW_UNIX_MS });

  it('ignores unknown fields', () => {
    expect(groupDocumentSchema.parse({ ...group, added_later: 1 })).to.deep.equal(group);
  });

  it('reads a missing nullable field as null', () => {
    const { master: _master, ...rest } = group;
    expect(groupDocumentSchema.parse(rest).master).to.equal(null);
  });

  it('preserves the fields of a fact of an unknown kind', () => {
    const fact = { kind: 'added-later', text: 'new', count: 1 };
    expect(factDocumentSchema.parse(fact)).to.deep.equal(fact);
  });
});
