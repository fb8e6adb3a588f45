import { expect } from 'chai';
import { beginRotation, valuesInForce, valuesToSave, type KeyringEntry } from '../../../src/store/keyring.js';

function begin(earlier: KeyringEntry | undefined, next: string, inFile: readonly string[]): KeyringEntry {
  const rotation = { group: null, number: (earlier?.number ?? 0) + 1, next };
  return beginRotation(earlier, rotation, { inForce: valuesInForce(earlier, inFile), inFile });
}

const finish = (entry: KeyringEntry): KeyringEntry => ({ ...entry, step: 'finish', previous: [] });

describe('the keyring', () => {
  const added = begin(undefined, 'b', ['a']);
  const rows: readonly (readonly [string, KeyringEntry | undefined, string, inForce: string, toSave: string])[] = [
    ['before any rotation', undefined, 'a', 'a', 'a'],
    ['after add', added, 'a', 'a b', 'a'],
    ['after add', added, 'b', 'a b', 'b'],
    ['after prefer', { ...added, step: 'prefer' }, 'a', 'b a', 'b'],
    ['after prefer', { ...added, step: 'prefer' }, 'b', 'b a', 'b'],
    ['after finish', finish(added), 'a', 'b', 'b'],
    ['after finish', finish(added), 'b a', 'b', 'b'],
    ['after finish', finish(added), 'c', 'c', 'c'],
    ['after finish', finish(added), 'c a', 'c b', 'c b'],
    ['after a rotation back', finish(begin(finish(added), 'a', ['b'])), 'b', 'a', 'a'],
  ];
  for (const [when, entry, inFile, inForce, toSave] of rows) {
    it(`${when} takes a file with "${inFile}" as "${inForce}", and would save "${toSave}"`, () => {
      expect(valuesInForce(entry, inFile.split(' ')).join(' ')).to.equal(inForce);
      expect(valuesToSave(entry, inFile.split(' ')).join(' ')).to.equal(toSave);
    });
  }

  it('stays bounded, and recognizes a file that is never updated', () => {
    let entry = finish(added);
    for (let count = 1; count <= 500; count++) {
      entry = finish(begin(entry, `value ${count}`, ['a']));
      expect(valuesInForce(entry, ['a'])).to.deep.equal([`value ${count}`]);
    }
    expect(entry.digests.length).to.be.below(210);
  });
});
