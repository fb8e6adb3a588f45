import { expect } from 'chai';
import { WireDecoder, wireFrame } from '../../../../../src/host/virtual-address/netlink/wire-program.js';

const FRAMES = [
  wireFrame('S', Buffer.from('ready')),
  wireFrame('R', Buffer.alloc(0)),
  wireFrame('F', Buffer.alloc(60, 1)),
];
const ALL = Buffer.concat(FRAMES);

describe('the messages of quorate-wire', () => {
  it('decode identically whole, byte by byte, and split at each offset', () => {
    const whole = new WireDecoder().push(ALL);
    expect(whole?.map(({ channel, bytes }) => `${channel}${bytes.length}`)).to.deep.equal(['S5', 'R0', 'F60']);
    const decoder = new WireDecoder();
    const single = [...ALL].flatMap((byte) => decoder.push(Buffer.from([byte])) ?? []);
    expect(single).to.deep.equal(whole);
    for (let at = 0; at <= ALL.length; at++) {
      const halves = new WireDecoder();
      const parts = [...(halves.push(ALL.subarray(0, at)) ?? []), ...(halves.push(ALL.subarray(at)) ?? [])];
      expect(parts).to.deep.equal(whole);
    }
  });

  it('stop being decoded after an invalid length', () => {
    expect(new WireDecoder().push(Buffer.from([0, 0, 0, 0, 0]))).to.equal(null);
    expect(new WireDecoder().push(Buffer.from([0xff, 0, 0, 0, 0]))).to.equal(null);
  });
});
