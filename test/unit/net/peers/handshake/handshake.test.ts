import { expect } from 'chai';
import fc from 'fast-check';
import { monitorId } from '../../../../../sentinel/index.js';
import { commonProtocol, type Protocols } from '../../../../../src/net/peers/handshake/greeting.js';
import { accept, dial } from '../../../../../src/net/peers/handshake/handshake.js';
import type { AcceptingOptions, Handshake } from '../../../../../src/net/peers/handshake/handshake.js';
import { noticeKeyOf, pskOf } from '../../../../../src/net/peers/handshake/keys.js';

const [A, B, C] = [monitorId('10.0.0.5:26379'), monitorId('10.0.0.6:26379'), monitorId('10.0.0.7:26379')];
const PROTOCOLS: Protocols = { oldest: 1, newest: 1, level: null };
const NEWER: Protocols = { oldest: 2, newest: 3, level: 2 };

type Changes = Partial<AcceptingOptions> & { readonly monitor?: typeof A };

/** One end of a handshake. What it sends is queued: a command, or the key with which it starts TLS. */
function endOf(begin: (options: AcceptingOptions) => Handshake, { monitor = B, ...changes }: Changes) {
  const sent: (readonly string[] | Buffer)[] = [];
  const handshake = begin({
    wire: { send: (args) => void sent.push(args.map(String)), startTls: ({ key }) => void sent.push(key) },
    self: { monitor, runId: 'a'.repeat(40), instance: 'b'.repeat(32), name: 'm', version: '1' },
    protocols: PROTOCOLS,
    secrets: ['s'],
    refusalOf: () => null,
    isKnownPeer: () => true,
    keysOfRemoved: () => null,
    onSecretNamed: () => undefined,
    ...changes,
  });
  let step = handshake.next();
  return {
    sent,
    receive: (args: readonly string[]) =>
      void (step = step.done ? step : handshake.next(args.map((arg) => Buffer.from(arg)))),
    result: () => (step.done ? step.value : null),
    outcome: () => (step.done ? ('peer' in step.value ? 'linked' : step.value.reason) : 'waiting'),
  };
}

const dialler = (changes: Changes = {}) => endOf((options) => dial(options, B), { monitor: A, ...changes });
const acceptor = (opening: string, changes: Changes = {}) => endOf((options) => accept(options, opening), changes);
const openingOf = (from: ReturnType<typeof dialler>) => String(from.sent.shift()?.[2]);

/** Passes commands between both ends, and lets TLS succeed if they have the same key. */
function meet(ofDialler: Changes, ofAcceptor: Changes) {
  const from = dialler(ofDialler);
  const to = acceptor(openingOf(from), ofAcceptor);
  const finished = new Set<typeof from>();
  for (;;) {
    for (const end of [from, to]) if (end.outcome() === 'linked') finished.add(end);
    const [ours, theirs] = [from.sent[0], to.sent[0]];
    if (Array.isArray(ours)) to.receive(from.sent.shift() as string[]);
    else if (Array.isArray(theirs)) from.receive(to.sent.shift() as string[]);
    else if (ours instanceof Buffer && theirs instanceof Buffer && ours.equals(theirs)) {
      for (const end of [from, to]) {
        end.sent.shift();
        end.receive([]);
      }
    } else return { from, to, first: [...finished][0], outcomes: [from.outcome(), to.outcome()] };
  }
}

describe('peers/handshake', () => {
  it('gives each end the identity of the other, and ends at the acceptor first', () => {
    const { from, to, first } = meet({}, {});
    expect(from.result()).to.nested.include({ 'peer.monitor': B, secret: 's' });
    expect(to.result()).to.nested.include({ 'peer.monitor': A, secret: 's' });
    expect(first).to.equal(to);
    expect(meet({ secrets: [] }, { secrets: [] }).from.result()).to.include({ secret: null });
  });

  it('tells a dialler without a valid secret only that, and starts no TLS', () => {
    let isNamed = false;
    const to = acceptor(openingOf(dialler({ secrets: ['other'] })), { onSecretNamed: () => void (isNamed = true) });
    expect([to.sent, isNamed]).to.deep.equal([[['QUORATE', 'REFUSED', 'wrong-secret']], false]);
  });

  it('accepts the name of a secret only from the monitor that it was made for', () => {
    expect(acceptor(openingOf(dialler()).replace(A, '10.0.0.4:26379')).outcome()).to.equal('wrong-secret');
    expect(acceptor(openingOf(dialler()).replace(B, C), { monitor: C }).outcome()).to.equal('wrong-secret');
  });

  it('has another key for each direction, pair of monitors and list of secrets', () => {
    const changes = [{}, { from: B, to: A }, { from: C }, { to: C }, { keyIds: ['1'] }];
    const keys = changes.map((change) => pskOf('s', { from: A, to: B, keyIds: [], ...change }).toString('hex'));
    expect(new Set(keys).size).to.equal(changes.length);
  });

  it('chooses the highest common protocol, if both ends support the level of the cluster', () => {
    const of = (oldest: number, newest: number, level: number | null) => ({ oldest, newest, level });
    for (const [a, b, protocol] of [
      [of(1, 1, 1), of(1, 2, 1), 1],
      [of(1, 2, 1), of(1, 3, 1), 2],
      [of(1, 2, null), of(2, 3, null), 2],
      [of(1, 2, 1), of(2, 3, 2), 2],
      [of(1, 1, null), of(2, 3, null), null],
      [of(1, 1, null), of(1, 2, 2), null],
      [of(1, 1, 1), of(1, 2, 2), null],
      [of(1, 2, 1), of(2, 3, null), null],
    ] as const) {
      expect([commonProtocol(a, b), commonProtocol(b, a)], JSON.stringify([a, b])).to.deep.equal([protocol, protocol]);
    }
  });

  it('selects the first secret of the dialler that the acceptor also knows', () => {
    for (const [ours, theirs, secret] of [
      [['new', 'old'], ['old'], 'old'],
      [['old'], ['new', 'old'], 'old'],
      [['new', 'old'], ['old', 'new'], 'new'],
      [['new', 'old'], ['old', 'older'], 'old'],
    ] as const) {
      const { from, to } = meet({ secrets: ours }, { secrets: theirs });
      for (const end of [from, to]) expect(end.result()).to.include({ secret });
    }
  });

  const removed = { secrets: ['new'], keysOfRemoved: () => ['older', 's', 'new'].map(noticeKeyOf) };
  const replaced = { refusalOf: () => 'replaced-there' as const };
  const REFUSED: readonly [string, Changes, Changes, readonly string[]][] = [
    ['another secret', {}, { secrets: ['other'] }, ['wrong-secret', 'wrong-secret']],
    ['an acceptor without a secret', {}, { secrets: [] }, ['secret-missing-there', 'secret-missing-here']],
    ['a dialler without a secret', { secrets: [] }, {}, ['secret-missing-here', 'secret-missing-there']],
    ['an unknown dialler', {}, { isKnownPeer: () => false }, ['unknown-there', 'unknown-here']],
    ['another monitor at the address', {}, { monitor: C }, ['other-monitor', 'meant-for-another']],
    ['a dialler with a higher ID', { monitor: C }, {}, ['wrong-direction', 'wrong-direction']],
    ['a dialler with the same ID', { monitor: B }, {}, ['wrong-direction', 'wrong-direction']],
    ['another version', { protocols: NEWER }, {}, ['other-protocol', 'other-protocol']],
    ['a replaced dialler', {}, replaced, ['replaced-here', 'replaced-there']],
    ['a replaced acceptor', replaced, {}, ['replaced-there', 'replaced-here']],
    ['a removed host with an earlier secret', {}, removed, ['removed-here', 'removed-there']],
    ['a removed host without a secret', { secrets: [] }, removed, ['removed-here', 'removed-there']],
    [
      'a removed host with an older version',
      { secrets: ['new'] },
      { ...removed, protocols: NEWER },
      ['removed-here', 'removed-there'],
    ],
    ['a removed host with an unknown secret', { secrets: ['other'] }, removed, ['wrong-secret', 'wrong-secret']],
  ];
  for (const [what, ofDialler, ofAcceptor, outcomes] of REFUSED) {
    it(`tells both ends of ${what}`, () => {
      expect(meet(ofDialler, ofAcceptor).outcomes).to.deep.equal(outcomes);
    });
  }

  it('gives each end the build of the other if the versions do not match', () => {
    const { from, to } = meet({ protocols: NEWER }, {});
    expect(from.result()).to.deep.nested.include({ 'build.protocols': PROTOCOLS });
    expect(to.result()).to.deep.nested.include({ 'build.protocols': NEWER });
  });

  it('believes no removal, replacement or success before TLS', () => {
    const withoutSecret = JSON.parse(openingOf(dialler({ secrets: [] }))).keyIds[0];
    for (const answer of [
      ['REFUSED', 'removed-here'],
      ['REFUSED', 'replaced-here'],
      ['READY', ''],
      ['REMOVED', withoutSecret],
      ['STARTTLS', withoutSecret],
    ]) {
      const from = dialler();
      from.receive(['QUORATE', ...answer]);
      expect(from.outcome(), answer.join()).to.equal('malformed');
    }
  });

  it('believes a notice only once TLS has succeeded with the notice key', () => {
    const from = dialler();
    const opening = JSON.parse(openingOf(from));
    from.receive(['QUORATE', 'REMOVED', opening.keyIds[0]]);
    expect([from.outcome(), from.sent]).to.deep.equal(['waiting', [pskOf(noticeKeyOf('s'), opening)]]);
  });

  it('reports any other reply as "not a Quorate monitor"', () => {
    const from = dialler();
    from.receive(['-ERR', 'unknown', 'command']);
    expect(from.outcome()).to.equal('not-quorate');
  });

  it('refuses a malformed opening', () => {
    for (const text of ['{', '{}', '']) expect(acceptor(text).outcome()).to.equal('malformed');
  });

  it('never throws, and never succeeds with random arguments, even in TLS', () => {
    const words = fc.constantFrom('QUORATE', 'LINK', 'STARTTLS', 'REMOVED', 'HELLO', 'READY', 'REFUSED');
    const word = fc.oneof(fc.string(), fc.json(), words);
    const command = fc.oneof(fc.array(word, { maxLength: 4 }), fc.tuple(fc.constant('QUORATE'), words, word));
    fc.assert(
      fc.property(word, fc.array(command, { maxLength: 4 }), (text, commands) => {
        const secured = dialler();
        const opening = openingOf(secured);
        secured.receive(['QUORATE', 'STARTTLS', JSON.parse(opening).keyIds[0]]);
        for (const end of [dialler(), secured, acceptor(text), acceptor(opening)]) {
          for (const args of commands) end.receive(args);
          expect(end.outcome()).to.not.equal('linked');
        }
      }),
    );
  });
});
