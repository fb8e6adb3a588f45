import { expect } from 'chai';
import { encodeReply, type Reply } from '../../../../src/net/resp-codec/reply.js';

const bulk = (text: string): Reply => ({ kind: 'bulk', text });
const one: Reply = { kind: 'integer', value: 1 };

/** `resp3` is given only if it differs. */
const CASES: readonly [title: string, reply: Reply, resp2: string, resp3?: string][] = [
  ['a status is a line', { kind: 'status', text: 'OK' }, '+OK\r\n'],
  ['line breaks in an error become spaces', { kind: 'error', text: 'ERR a\r\nb' }, '-ERR a  b\r\n'],
  ['an integer may be negative', { kind: 'integer', value: -2 }, ':-2\r\n'],
  ["a bulk string's length is in bytes", bulk('zwölf'), '$6\r\nzwölf\r\n'],
  ['an empty bulk string has no bytes', bulk(''), '$0\r\n\r\n'],
  ['null is a null bulk string in RESP2', { kind: 'null' }, '$-1\r\n', '_\r\n'],
  ['a null array has a form of its own in RESP2', { kind: 'nullArray' }, '*-1\r\n', '_\r\n'],
  ['an array holds replies', { kind: 'array', items: [one, bulk('a')] }, '*2\r\n:1\r\n$1\r\na\r\n'],
  ['a push is an array in RESP2', { kind: 'push', items: [one] }, '*1\r\n:1\r\n', '>1\r\n:1\r\n'],
  ['a set is an array in RESP2', { kind: 'set', items: [one] }, '*1\r\n:1\r\n', '~1\r\n:1\r\n'],
  [
    'a map is flat in RESP2',
    { kind: 'map', entries: [['k', one]] },
    '*2\r\n$1\r\nk\r\n:1\r\n',
    '%1\r\n$1\r\nk\r\n:1\r\n',
  ],
  [
    'a verbatim string is a bulk string in RESP2',
    { kind: 'verbatim', format: 'txt', text: 'ab' },
    '$2\r\nab\r\n',
    '=6\r\ntxt:ab\r\n',
  ],
  [
    'maps inside arrays keep their protocol version',
    { kind: 'array', items: [{ kind: 'map', entries: [['k', { kind: 'null' }]] }] },
    '*1\r\n*2\r\n$1\r\nk\r\n$-1\r\n',
    '*1\r\n%1\r\n$1\r\nk\r\n_\r\n',
  ],
];

describe('encodeReply', () => {
  for (const [title, reply, resp2, resp3 = resp2] of CASES) {
    it(title, () => {
      expect(encodeReply(reply, 2).toString()).to.equal(resp2);
      expect(encodeReply(reply, 3).toString()).to.equal(resp3);
    });
  }
});
