import { expect } from 'chai';
import { ReplyGuard } from '../../../../../src/engines/redis/connection/reply-guard.js';

/** The number of bytes that reach the parser. */
function admitted(commands: number, chunks: readonly string[]): number {
  const guard = new ReplyGuard();
  for (let n = 0; n < commands; n++) guard.expect();
  let total = 0;
  for (const chunk of chunks) {
    const length = guard.admit(Buffer.from(chunk, 'latin1'));
    total += length;
    if (length < chunk.length) break;
  }
  return total;
}

describe('the guard of Redis replies', () => {
  const cases: readonly (readonly [what: string, commands: number, good: string, bad: string])[] = [
    ['admits lines', 3, '+PONG\r\n-ERR *99999\r\n:-12\r\n', ''],
    ['admits empty and null values', 4, '$0\r\n\r\n$-1\r\n*0\r\n*-1\r\n', ''],
    ['admits any content of a string', 1, '$13\r\n\r\n*99999999\r\n\r\n', ''],
    ['admits nested arrays', 2, '*2\r\n*2\r\n:1\r\n$1\r\na\r\n-ERR\r\n+OK\r\n', ''],
    ['stops at a reply that was not asked for', 1, '*1\r\n+OK\r\n', '+OK\r\n'],
    ['stops at the header of a huge array', 1, '*3000', '0000\r\n'],
    ['stops at the header of a huge string', 1, '$99999', '9999\r\n'],
    ['stops at a length that is no number', 1, '*1', 'e9\r\n'],
    ['stops at RESP3', 1, '', '%30000000\r\n'],
    ['stops at a line that the parser would end earlier', 2, '+OK\r', ' *30000000\r\n'],
  ];
  for (const [what, commands, good, bad] of cases) {
    it(`${what}, however the bytes are split`, () => {
      const text = good + bad;
      const splits = Array.from(text, (_, at) => [text.slice(0, at), text.slice(at)]);
      for (const chunks of [...splits, Array.from(text)]) expect(admitted(commands, chunks)).to.equal(good.length);
    });
  }

  const costly: readonly (readonly [what: string, chunks: readonly string[], maxBytes: number])[] = [
    ['an endless line', [`+${'x'.repeat(300_000)}`], 256 * 1024],
    ['thousands of errors', [`*9000\r\n${'-\r\n'.repeat(9000)}`], 1000],
    ['arrays within arrays', ['*9999\r\n'.repeat(100)], 20],
    ['a reply that drips', ['$200000\r\n', ...Array.from('x'.repeat(10_000))], 5000],
  ];
  for (const [what, chunks, maxBytes] of costly) {
    it(`stops early in ${what}`, () => expect(admitted(1, chunks)).to.be.at.most(maxBytes));
  }

  it('applies its limits to each reply, not to the connection', () => {
    const reply = `*2\r\n-ERR\r\n$100\r\n${'x'.repeat(100)}\r\n`;
    expect(admitted(5000, Array<string>(5000).fill(reply))).to.equal(5000 * reply.length);
  });
});
