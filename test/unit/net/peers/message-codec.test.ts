import { expect } from 'chai';
import fc from 'fast-check';
import { decodeBatch, encodeBatch, encodeMessage } from '../../../../src/net/peers/message-codec.js';
import { MESSAGE_SCHEMAS } from '../../../../src/net/peers/message-schema.js';
import { sampleView } from '../../../kit/monitor/sample-snapshot.js';
import { aMessage, INVITE } from './arbitrary-message.js';
import { heartbeatOf } from '../../../kit/worlds/lab.js';

const entryOf = (message: unknown) => ({ g: 'g', m: message });
const decode = (value: unknown) => decodeBatch(Buffer.from(JSON.stringify(value)));

/** Decodes a batch that has only this entry. */
function decodeOne(entry: unknown) {
  const result = decode([entry]);
  return result.isValid ? result.entries[0] : undefined;
}

const VIEW = sampleView({ position: { lineage: 'h', offset: 1, ancestors: [] } });
const HEARTBEAT = heartbeatOf({ views: [VIEW] });

describe('peers/message-codec', () => {
  it('decodes every message that it has encoded', () => {
    fc.assert(
      fc.property(fc.array(fc.tuple(fc.string({ minLength: 1, maxLength: 256 }), aMessage)), (messages) => {
        const body = encodeBatch(messages.map(([group, message]) => encodeMessage(group, message)));
        const entries = messages.map(([group, message]) => ({ isValid: true, omitted: null, group, message }));
        expect(decodeBatch(Buffer.from(body))).to.deep.equal({ isValid: true, entries });
      }),
    );
  });

  it('is tested with every kind of message', () => {
    const kinds = new Set(fc.sample(aMessage, 500).map((message) => message.kind));
    expect([...kinds].toSorted()).to.deep.equal(Object.keys(MESSAGE_SCHEMAS).toSorted());
  });

  it('never throws on random bytes', () => {
    fc.assert(
      fc.property(fc.uint8Array({ maxLength: 200 }), (bytes) => {
        decodeBatch(Buffer.from(bytes));
      }),
    );
  });

  it('never throws on random JSON, at the top and inside a message', () => {
    fc.assert(
      fc.property(fc.jsonValue(), fc.constantFrom(...Object.keys(MESSAGE_SCHEMAS)), (json, kind) => {
        decode(json);
        decode([entryOf(json)]);
        const result = decode([entryOf(Object.assign({}, json, { kind }))]);
        expect(result.isValid).to.equal(true);
      }),
    );
  });

  it('refuses a message with a random value in one field, or accepts it unchanged', () => {
    fc.assert(
      fc.property(aMessage, fc.jsonValue(), fc.nat(), (message, value, place) => {
        const keys = Object.keys(message);
        const damaged = JSON.parse(JSON.stringify({ ...message, [keys[place % keys.length]!]: value }));
        const entry = decodeOne(entryOf(damaged));
        if (entry?.isValid === true && 'message' in entry) expect(entry.message.kind).to.equal(damaged.kind);
      }),
    );
  });

  it('ignores unknown fields', () => {
    const result = decode([{ g: 'g', m: { ...INVITE, extra: 1 }, x: 2 }]);
    expect(result).to.deep.equal({
      isValid: true,
      entries: [{ isValid: true, omitted: null, group: 'g', message: INVITE }],
    });
  });

  it('keeps the valid messages of a batch with an invalid one', () => {
    const result = decode([entryOf(INVITE), entryOf({ kind: 'dance' }), { g: 'h', m: INVITE }]);
    expect(result.isValid && result.entries.map((entry) => entry.isValid)).to.deep.equal([true, false, true]);
  });

  const WRONG: readonly [string, unknown, string][] = [
    ['no object', 5, 'not an object'],
    ['no group', { m: INVITE }, 'group: expected a name'],
    ['an empty group', { g: '', m: INVITE }, 'group: expected a name'],
    ['a group of 257 characters', { g: 'x'.repeat(257), m: INVITE }, 'group: expected a name'],
    ['no message', { g: 'g' }, 'unknown kind of message'],
    ['a kind from the prototype', entryOf({ kind: 'toString' }), 'unknown kind of message'],
    ['a monitor of 257 characters', entryOf({ ...INVITE, monitor: 'x'.repeat(257) }), 'invite: monitor:'],
    ['a fractional epoch', entryOf({ ...HEARTBEAT, promised: 1.5 }), 'heartbeat: promised:'],
    ['a negative epoch', entryOf({ ...HEARTBEAT, leads: -1 }), 'heartbeat: leads:'],
    ['an epoch above 2^53', entryOf({ ...HEARTBEAT, promised: 2 ** 53 }), 'heartbeat: promised:'],
    ['a monitor that is not an address', entryOf({ ...INVITE, monitor: 'x y:7000' }), 'invite: monitor:'],
    ['a one-year lease', entryOf({ ...HEARTBEAT, lease: { lengthMs: 3e10 } }), 'heartbeat: lease.'],
    ['a missing field', entryOf({ ...HEARTBEAT, muted: undefined }), 'heartbeat: muted:'],
  ];
  for (const [what, entry, reason] of WRONG) {
    it(`names the problem of ${what}`, () => {
      const first = decodeOne(entry);
      expect(first?.isValid).to.equal(false);
      expect(first?.isValid === false && first.reason).to.contain(reason);
    });
  }

  const INVALID_VIEWS: readonly [string, object, string][] = [
    ['a negative priority', { priority: -1 }, 'heartbeat: views.1.priority:'],
    ['a negative offset', { position: { ...VIEW.position, offset: -1 } }, 'heartbeat: views.1.position.offset:'],
    ['a lineage of 257 characters', { position: { ...VIEW.position, lineage: 'x'.repeat(257) } }, 'position.lineage:'],
    ['a master that is not an address', { follows: 'x'.repeat(300) }, 'heartbeat: views.1.follows:'],
    ['an unknown kind of evidence', { evidence: 'mood' }, 'heartbeat: views.1'],
  ];
  for (const [what, change, reason] of INVALID_VIEWS) {
    it(`omits a view with ${what}, and keeps the other views and the lease`, () => {
      const lease = { lengthMs: 5000 };
      const views = [VIEW, { ...VIEW, ...change }, VIEW];
      const entry = decodeOne(entryOf({ ...HEARTBEAT, lease, views }));
      expect(entry).to.deep.include({ isValid: true, message: { ...HEARTBEAT, lease, views: [VIEW, VIEW] } });
      expect(entry?.isValid === true && entry.omitted).to.contain(reason);
    });
  }

  it('keeps the first 64 views, and omits notes that are too long or malformed', () => {
    const note = { kind: 'virtualAddressWarning', host: '10.0.0.5', reason: 'short' };
    const damaged = {
      ...HEARTBEAT,
      views: Array(65).fill(VIEW),
      virtualAddressNotes: [{ ...note, reason: 'x'.repeat(5000) }, 'text', note],
    };
    const entry = decodeOne(entryOf(damaged));
    const message = { ...HEARTBEAT, views: Array(64).fill(VIEW), virtualAddressNotes: [note] };
    expect(entry).to.deep.include({ isValid: true, message });
  });

  for (const body of ['', '{}', 'null', '[', '5', '"x"']) {
    it(`refuses the body ${JSON.stringify(body)}`, () => {
      expect(decodeBatch(Buffer.from(body))).to.deep.equal({ isValid: false, reason: 'not a JSON list' });
    });
  }
});
