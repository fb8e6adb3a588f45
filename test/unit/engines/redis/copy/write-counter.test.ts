import { expect } from 'chai';
import { WriteCounter } from '../../../../../src/engines/redis/copy/write-counter.js';
import { encodeCommand } from '../../../../../src/net/resp-codec/request-encoder.js';

const count = (pieces: readonly Buffer[]): number | null => {
  const counter = new WriteCounter();
  for (const piece of pieces) counter.feed(piece);
  return counter.count();
};
const SET = encodeCommand(['set', 'key', 'with\r\n*9\r\n$3\r\nlines']);
const PING = encodeCommand(['PING']);
const NOISE = ['SELECT 0', 'MULTI', 'EXEC', 'REPLCONF GETACK *'].map((line) => encodeCommand(line.split(' ')));

describe('counting the writes of a stream', () => {
  const rows: readonly (readonly [what: string, pieces: readonly Buffer[], expected: number | null])[] = [
    ['nothing', [], 0],
    ['pings and other non-write commands', [PING, ...NOISE, PING], 0],
    ['writes between such commands', [PING, SET, ...NOISE, SET, encodeCommand(['DEL', 'a', 'b'])], 3],
    ['a command with a long, unknown name', [encodeCommand(['x'.repeat(100), 'PING'])], 1],
    ['an empty argument', [encodeCommand(['APPEND', 'k', '']), SET], 2],
    ['empty lines between commands', [Buffer.from('\r\n'), SET, Buffer.from('\n'), SET], 2],
    ['text that is not a stream of commands', [Buffer.from('HTTP/1.1 400 Bad Request\r\n')], null],
    ['an unterminated line', [Buffer.alloc(100, 0x2a)], null],
    ['an invalid number', [Buffer.from('*x\r\n')], null],
    ['a bulk string instead of a command', [Buffer.from('$3\r\nSET\r\n')], null],
  ];
  for (const [what, pieces, expected] of rows) {
    it(`${what}: ${expected === null ? 'unknown' : expected}`, () => {
      expect(count(pieces)).to.equal(expected);
    });
  }

  it('locates the deletions that a server may have issued itself, wherever the bytes are split', () => {
    const [del, unlink] = [encodeCommand(['DEL', 'a']), encodeCommand(['UNLINK', 'b'])];
    const stream = Buffer.concat([del, SET, encodeCommand(['del', 'c']), encodeCommand(['DEL', 'd', 'e']), unlink]);
    for (let at = 0; at <= stream.length; at++) {
      const found: Buffer[] = [];
      const counter = new WriteCounter(100, ({ start, end }) => found.push(stream.subarray(start - 100, end - 100)));
      for (const piece of [stream.subarray(0, at), stream.subarray(at)]) counter.feed(piece);
      expect(found, `split at ${at}`).to.deep.equal([del, unlink]);
    }
  });

  it('counts the same if the bytes arrive one by one, or split at any point', () => {
    const stream = Buffer.concat([SET, PING, ...NOISE, SET]);
    expect(count([...stream].map((byte) => Buffer.from([byte])))).to.equal(2);
    for (let at = 0; at <= stream.length; at++) {
      expect(count([stream.subarray(0, at), stream.subarray(at)]), `split at ${at}`).to.equal(2);
    }
  });
});
