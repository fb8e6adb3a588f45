import { expect } from 'chai';
import { factDocumentSchema } from '../../../src/api/fact.js';
import { groupDocumentSchema } from '../../../src/api/group.js';
import { sampleGroup } from '../../kit/monitor/sample-group.js';

describe('a document schema', () => {
  const group = sampleGroup();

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
