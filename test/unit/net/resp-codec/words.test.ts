import { expect } from 'chai';
import { splitWords } from '../../../../src/net/resp-codec/words.js';

describe('splitWords', () => {
  const cases: readonly [string, string[] | null][] = [
    ['', []],
    ['  \t ', []],
    ['port 26379', ['port', '26379']],
    ['  a\t\tb  ', ['a', 'b']],
    ['a ""', ['a', '']],
    ["a ''", ['a', '']],
    ['"a b" \'c d\'', ['a b', 'c d']],
    ['"\\n\\r\\t\\b\\a"', ['\n\r\t\b\x07']],
    ['"\\x41\\x7f\\xzz"', ['A\x7fxzz']],
    ['"a\\"b\\\\c"', ['a"b\\c']],
    ["'a\\'b\\nc'", ["a'b\\nc"]],
    ['a"b c"', ['ab c']],
    ['"a', null],
    ["'a", null],
    ['"a\\"', null],
    ['"a"b', null],
    ["'a'b", null],
    ['a"b"c', null],
    ["it's", null],
    ['a\\nb', ['a\\nb']],
  ];
  for (const [line, words] of cases) {
    it(`splits ${JSON.stringify(line)}`, () => {
      expect(splitWords(line)).to.deep.equal(words);
    });
  }
});
