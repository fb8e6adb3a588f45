import { expect } from 'chai';
import fc from 'fast-check';
import { readModel } from '../../../../../packages/keepalived-conf/model/read.js';
import { parse } from '../../../../../packages/keepalived-conf/syntax/parse.js';
import { formatProblem } from '../../../../../packages/keepalived-conf/syntax/problem.js';
import { print, entriesOf, hasUnparsedText } from '../../../../../packages/keepalived-conf/syntax/tree.js';
import { fragments } from '../arbitraries.js';

const problemsIn = (text: string): string[] => parse({ text, file: 'k' }).problems.map(formatProblem);
const entriesIn = (text: string, configId?: string): string[][] =>
  [...entriesOf(parse({ text, ...(configId === undefined ? {} : { configId }) }).nodes)].map(({ keyword, words }) => [
    keyword,
    ...words,
  ]);

describe('parse', () => {
  it('preserves every byte of any input', () => {
    const isPreserved = (text: string) =>
      print(parse({ text })) === text && print(parse({ text, configId: 'a' })) === text;
    fc.assert(fc.property(fragments(), isPreserved), { numRuns: 1000 });
    fc.assert(fc.property(fc.string({ unit: 'binary' }), (text) => print(parse({ text })) === text));
  });

  it('ends comments and splits words as keepalived does', () => {
    const cases: readonly (readonly [string, readonly string[][]])[] = [
      ['a b#c', [['a', 'b']]],
      ['a b!c', [['a', 'b']]],
      ['a "b#c!d" e', [['a', 'b#c!d', 'e']]],
      ["a 'b#c'", [['a', "'b"]]],
      ['a b\\#c\\!d', [['a', 'b#c!d']]],
      ['a b"c d"e', [['a', 'b', 'c d', 'e']]],
      ['a ""', [['a', '']]],
      ['  \t a\t\tb  \r\n', [['a', 'b']]],
      ['# a\n! b\nc', [['c']]],
      ['a b\\', [['a', 'b\\']]],
    ];
    for (const [text, entries] of cases) expect(entriesIn(text), text).to.deep.equal(entries);
  });

  it('allows braces anywhere', () => {
    const same = [
      'a b {\n c\n d {\n e f\n }\n}\n',
      'a b\n{\n c\n d\n {\n e f\n }\n}\n',
      'a b { c\n d { e f } }',
      'a b{c\nd{e f}}',
      'a b # comment {\n\n{ # }\nc\nd { e f # }\n}}\n',
    ];
    const shape = (text: string): unknown => outlineOf(parse({ text }).nodes);
    for (const text of same) {
      expect(problemsIn(text), text).to.deep.equal([]);
      expect(shape(text), text).to.deep.equal(['a b', ['c', 'd', ['e f']]]);
    }
  });

  it('treats braces as text only in double quotes', () => {
    expect(problemsIn('a "{"\n')).to.deep.equal([]);
    expect(problemsIn("a '{'\n")).to.deep.equal(["k:1:4: error: unclosed '{'; add a '}'"]);
  });

  it('reports unmatched braces and quotes', () => {
    expect(problemsIn('a {\n b {\n }\n')).to.deep.equal(["k:1:3: error: unclosed '{'; add a '}'"]);
    expect(problemsIn('a\n  }\n')).to.deep.equal([
      "k:2:3: error: unmatched '}'; remove it, or add the matching opening brace",
    ]);
    expect(problemsIn('\n {\n}\n')).to.deep.equal([
      "k:2:2: error: '{' without a keyword; put the block keyword before it",
    ]);
    expect(problemsIn('a "b\n')).to.deep.equal(['k:1:3: error: unclosed double quote; close it on the same line']);
  });

  it('limits the depth of braces and the length of lines', () => {
    const deep = 'a {'.repeat(40) + '}'.repeat(40);
    expect(problemsIn(deep).join()).to.contain('braces are nested too deeply; the limit is 32 levels');
    expect(print(parse({ text: deep }))).to.equal(deep);
    expect(problemsIn(`a ${'b'.repeat(1021)}\n`)).to.deep.equal([]);
    expect(problemsIn(`a ${'b'.repeat(1022)}\n`)).to.deep.equal([
      'k:1:1: error: the line is too long; the limit is 1023 bytes',
    ]);
  });

  it('reads conditional lines according to the config ID', () => {
    const text = 'a {\n @main b 1\n @^main b 2\n @other\n}\n@main c\n';
    expect(outlineOf(parse({ text, configId: 'main' }).nodes)).to.deep.equal(['a', ['b 1'], 'c']);
    expect(outlineOf(parse({ text, configId: 'other' }).nodes)).to.deep.equal(['a', ['b 2']]);
    expect(outlineOf(parse({ text }).nodes)).to.deep.equal(['a', ['b 2']]);
  });

  it('expands variables', () => {
    expect(entriesIn('$A=1\n$B=${A}2\na ${B}3 $A\n$A=9\nb ${B}')).to.deep.equal([
      ['a', '123', '1'],
      ['b', '92'],
    ]);
    expect(entriesIn('$A=x y\na $A')).to.deep.equal([['a', 'x', 'y']]);
    expect(entriesIn('$A=1\na $Ab $A.')).to.deep.equal([['a', '$Ab', '$A.']]);
    expect(entriesIn('a ${_HASH}1 ${_INSTANCE}', 'h')).to.deep.equal([['a', '#1', 'h']]);
    expect(entriesIn('$A=${A}\na ${A}')).to.deep.equal([]);
  });

  it('treats sequences, lists and multiline definitions as unparsed text', () => {
    const texts = ['~SEQ(X,1,3) a $X', '~LST(X,a,b) a $X', '$A= \\\n a { \\\n }\n\n$A', '$A=b {\n$A'];
    for (const text of texts) {
      const { nodes, problems } = parse({ text });
      expect(outlineOf(nodes), text).to.deep.equal([]);
      expect(hasUnparsedText(nodes), text).to.equal(true);
      expect(problems, text).to.deep.equal([]);
    }
    expect(hasUnparsedText(parse({ text: '$A=1\na $A\n@x b\n' }).nodes)).to.equal(false);
  });

  it('reads included files in place, with their definitions', () => {
    const files: Readonly<Record<string, string>> = { 'one.conf': '$ID=7\n', 'two.conf': 'virtual_router_id $ID\n' };
    const requests: string[] = [];
    const document = parse({
      text: 'include one.conf\nvrrp_instance V {\n include two.conf\n}\n',
      file: '/etc/keepalived/keepalived.conf',
      read: (pattern, from) => {
        requests.push(`${from} ${pattern}`);
        return [{ file: `/etc/keepalived/${pattern}`, text: files[pattern] ?? '' }];
      },
    });
    expect(requests).to.deep.equal([
      '/etc/keepalived/keepalived.conf one.conf',
      '/etc/keepalived/keepalived.conf two.conf',
    ]);
    expect(readModel(document)).to.deep.equal([{ kind: 'vrrp_instance', name: 'V', fields: { virtual_router_id: 7 } }]);
    expect(print(document)).to.contain(' include two.conf\n');
  });

  it('reports the file of each error, and stops if files include each other', () => {
    const read = (pattern: string) =>
      pattern === 'none' ? [] : [{ file: pattern, text: pattern === 'bad' ? '\n}' : 'include a' }];
    const problemsOf = (text: string): string[] => parse({ text, file: 'k', read }).problems.map(formatProblem);
    expect(problemsOf('include bad')).to.deep.equal([
      "bad:2:1: error: unmatched '}'; remove it, or add the matching opening brace",
    ]);
    expect(problemsOf('include none')).to.deep.equal(["k:1:1: warning: no file matches 'none'; check the path"]);
    expect(problemsOf('include a')).to.deep.equal(['a:1:1: error: a includes itself; remove one of the includes']);
  });
});

/** The text of each statement, and a list for each block after its header. */
function outlineOf(nodes: Parameters<typeof entriesOf>[0]): unknown[] {
  return [...entriesOf(nodes)].flatMap(({ keyword, words, node }): unknown[] => {
    const text = [keyword, ...words].join(' ');
    return node.kind === 'block' ? [text, outlineOf(node.children)] : [text];
  });
}
