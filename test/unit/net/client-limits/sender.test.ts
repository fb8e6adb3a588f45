import { expect } from 'chai';
import { isLocalClient, senderOf } from '../../../../src/net/client-limits/sender.js';

describe('sender identification', () => {
  for (const [remoteAddress, sender] of [
    ['10.0.0.9', '10.0.0.9'],
    ['::ffff:10.0.0.9', '10.0.0.9'],
    ['2001:db8:1:2:3:4:5:6', '2001:db8:1:2::/64'],
    ['2001:db8::6', '2001:db8:0:0::/64'],
    ['::1', '0:0:0:0::/64'],
    ['fe80::1', 'fe80:0:0:0::/64'],
  ] as const) {
    it(`${remoteAddress} counts as ${sender}`, () => {
      expect(senderOf({ remoteAddress })).to.equal(sender);
    });
  }

  for (const [remoteAddress, localAddress, isOwn] of [
    ['127.0.0.6', '127.0.0.5', true],
    ['::1', '::1', true],
    ['::ffff:127.0.0.1', '::ffff:127.0.0.1', true],
    ['10.0.0.5', '10.0.0.5', true],
    ['::ffff:10.0.0.5', '10.0.0.5', true],
    ['10.0.0.6', '10.0.0.5', false],
    ['fd00::6', 'fd00::5', false],
    [undefined, undefined, false],
  ] as const) {
    it(`${remoteAddress} is ${isOwn ? '' : 'not '}on the host of ${localAddress}`, () => {
      expect(isLocalClient({ remoteAddress, localAddress })).to.equal(isOwn);
    });
  }
});
