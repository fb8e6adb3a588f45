import { expect } from 'chai';
import { createFrameSeal } from '../../../../src/net/peers/frame-seal.js';

const KEYS = { outgoing: Buffer.alloc(32, 1), incoming: Buffer.alloc(32, 2) };
const CROSSED = { outgoing: KEYS.incoming, incoming: KEYS.outgoing };
const body = (text: string) => Buffer.from(text);
const bytes = (args: readonly (string | Buffer)[]) => args.map((arg) => Buffer.from(arg as string));

describe('peers/frame-seal', () => {
  it('unseals the frames of the other end, in order', () => {
    const ours = createFrameSeal(KEYS);
    const theirs = createFrameSeal(CROSSED);
    for (const text of ['[]', '[1]', '[2]']) {
      expect(theirs.open(bytes(ours.seal(body(text))))?.toString()).to.equal(text);
    }
  });

  it('reveals nothing of a body, not even that it repeats', () => {
    const ours = createFrameSeal(KEYS);
    const frames = [1, 2].map(() => Buffer.concat(bytes(ours.seal(body('["telemetry"]')))).toString('latin1'));
    expect(frames.join()).not.to.include('telemetry');
    expect(frames[0]?.slice(0, 18)).not.to.equal(frames[1]?.slice(0, 18));
  });

  it('refuses a frame that is replayed, out of order, reflected, modified, or missing its tag', () => {
    const ours = createFrameSeal(KEYS);
    const theirs = createFrameSeal(CROSSED);
    const [first, second] = [bytes(ours.seal(body('[1]'))), bytes(ours.seal(body('[2]')))];
    expect(theirs.open(second)).to.equal(null);
    expect(ours.open(first)).to.equal(null);
    expect(theirs.open(first.with(1, body('[9]')))).to.equal(null);
    expect(theirs.open(first.slice(0, 2))).to.equal(null);
    expect(theirs.open(first.with(2, body('short')))).to.equal(null);
    expect(theirs.open(first)?.toString()).to.equal('[1]');
    expect(theirs.open(first)).to.equal(null);
    expect(theirs.open(second)?.toString()).to.equal('[2]');
  });

  it('accepts only unsealed bodies if there are no keys', () => {
    const plain = createFrameSeal(null);
    expect(plain.open(bytes(plain.seal(body('[]'))))?.toString()).to.equal('[]');
    expect(plain.open(bytes(['FRAME']))).to.equal(null);
    expect(plain.open(bytes(['FRAME', '[]', '1', 'mac']))).to.equal(null);
    expect(plain.open(bytes(['PING', '[]']))).to.equal(null);
    expect(plain.open([])).to.equal(null);
  });
});
