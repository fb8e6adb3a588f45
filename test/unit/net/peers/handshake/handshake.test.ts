import { expect } from 'chai';
import fc from 'fast-check';
import { monitorId } from '../../../../../sentinel/index.js';
import { commonProtocol, type Protocols } from '../../../../../src/net/peers/handshake/greeting.js';
import { createAcceptingHandshake } from '../../../../../src/net/peers/handshake/accepting.js';
import { createDiallingHandshake } from '../../../../../src/net/peers/handshake/dialling.js';
import type { HandshakeStep } from '../../../../../src/net/peers/handshake/handshake.js';

const A = monitorId('10.0.0.5:26379');
const B = monitorId('10.0.0.6:26379');
const identity = (monitor: typeof A) => ({
  monitor,
  runId: 'a'.repeat(40),
  instance: 'b'.repeat(32),
  name: 'm',
  version: '1',
});
const bytes = (args: readonly string[]) => args.map((arg) => Buffer.from(arg));
const argsOf = (step: HandshakeStep) => bytes(step.args ?? []);
const reasonOf = (step: HandshakeStep) => (step.kind === 'refused' ? step.refusal.reason : step.kind);
let drawn = 0;
const nonce = () => (drawn += 1).toString(16).padStart(64, '0');

const PROTOCOLS: Protocols = { oldest: 1, newest: 1, level: null };
const plain = () => '';
type Given = string | readonly string[] | null;
const listOf = (given: Given): readonly string[] => [given ?? []].flat();
const dialler = (given: Given, expected = B, self = A, protocols = PROTOCOLS) =>
  createDiallingHandshake({
    self: identity(self),
    protocols,
    secrets: listOf(given),
    nonce: nonce(),
    binding: plain,
    expected,
  });
const acceptor = (given: Given, { isKnown = true, self = B } = {}) =>
  createAcceptingHandshake({
    self: identity(self),
    protocols: PROTOCOLS,
    secrets: listOf(given),
    nonce: nonce(),
    binding: plain,
    isKnownPeer: () => isKnown,
    onGreeted: () => undefined,
  });

type Dialler = ReturnType<typeof dialler>;
type Acceptor = ReturnType<typeof acceptor>;

/** The acceptor's answer to the dialler's first message. */
const greet = (from: Dialler, to: Acceptor) => to.receive(bytes(from.opening));
const tell = (end: Dialler | Acceptor, word: string, text: string) => end.receive(bytes(['QUORATE', word, text]));

/** Passes messages between both ends until the handshake ends. */
function meet(from: Dialler, to: Acceptor): HandshakeStep {
  const challenge = greet(from, to);
  if (challenge.kind !== 'reply') return challenge;
  const proof = from.receive(argsOf(challenge));
  if (proof.kind !== 'reply') return proof;
  const ready = to.receive(argsOf(proof));
  return ready.kind === 'done' ? from.receive(argsOf(ready)) : ready;
}

describe('peers/handshake', () => {
  it('ends with the same two keys at both ends, one for each direction', () => {
    const from = dialler('s');
    const to = acceptor('s');
    const challenge = greet(from, to);
    const proof = from.receive(argsOf(challenge));
    const ready = to.receive(argsOf(proof));
    const end = from.receive(argsOf(ready));
    if (ready.kind !== 'done' || end.kind !== 'done') throw new Error('not agreed');
    expect(end.agreed.peer.monitor).to.equal(B);
    expect(ready.agreed.peer.monitor).to.equal(A);
    expect(end.agreed.keys?.outgoing).to.deep.equal(ready.agreed.keys?.incoming);
    expect(end.agreed.keys?.incoming).to.deep.equal(ready.agreed.keys?.outgoing);
    expect(end.agreed.keys?.incoming).to.not.deep.equal(end.agreed.keys?.outgoing);
  });

  it('sends the dialler nothing that depends on the secret before the dialler has proved that it knows it', () => {
    const from = dialler('s');
    const challenge = greet(from, acceptor('s'));
    expect(Object.keys(JSON.parse(challenge.args?.[2] ?? '')).toSorted()).to.deep.equal(
      ['chosen', 'instance', 'monitor', 'name', 'nonce', 'peer', 'protocols', 'runId', 'version'].toSorted(),
    );
  });

  it('refuses a dialler without a valid secret at its first message', () => {
    const opening = JSON.parse(dialler('s').opening[2] ?? '') as Record<string, unknown>;
    const say = (change: object) => tell(acceptor('s'), 'LINK', JSON.stringify({ ...opening, ...change }));
    expect(reasonOf(say({}))).to.equal('reply');
    expect(reasonOf(say({ proofs: ['c'.repeat(64)] }))).to.equal('wrong-secret');
    for (const field of ['name', 'version', 'nonce', 'runId', 'instance']) {
      const changed = String(opening[field]).replace(/^./, (digit) => (digit === 'a' ? 'b' : 'a'));
      expect(reasonOf(say({ [field]: changed })), field).to.equal('wrong-secret');
    }
  });

  it('covers the protocols and the level of both ends with the proofs', () => {
    const altered = (text: string | undefined, change: object) =>
      JSON.stringify({ ...JSON.parse(text ?? ''), protocols: { ...PROTOCOLS, ...change } });
    for (const change of [{ oldest: 0 }, { newest: 2 }, { level: 1 }]) {
      const [from, to] = [dialler('s'), acceptor('s')];
      const opening = bytes(['QUORATE', 'LINK', altered(from.opening[2], change)]);
      expect(reasonOf(acceptor('s').receive(opening))).to.equal('wrong-secret');
      const challenge = altered(greet(from, to).args?.[2], change);
      const proof = tell(from, 'CHALLENGE', challenge);
      expect(reasonOf(to.receive(argsOf(proof)))).to.equal('wrong-secret');
    }
  });

  it('tells its version to no dialler without the secret', () => {
    const refusal = meet(dialler('other', B, A, { oldest: 2, newest: 2, level: 2 }), acceptor('s'));
    expect(JSON.parse(refusal.args?.[2] ?? '')).to.deep.equal({ reason: 'wrong-secret' });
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
    for (const [ours, theirs, common] of [
      [['new', 'old'], ['old'], 'old'],
      [['old'], ['new', 'old'], 'old'],
      [['new', 'old'], ['old', 'new'], 'new'],
      [['new', 'old'], ['old', 'older'], 'old'],
    ] as const) {
      const end = meet(dialler(ours), acceptor(theirs));
      expect(end.kind === 'done' && end.agreed.secret).to.equal(common);
    }
    expect(reasonOf(meet(dialler(['new']), acceptor(['old'])))).to.equal('wrong-secret');
  });

  it('makes the dialler refuse its own reflected proof', () => {
    const from = dialler('s');
    const proof = from.receive(argsOf(greet(from, acceptor('s'))));
    const reflected = bytes(['QUORATE', 'READY', proof.args?.[2] ?? '']);
    expect(reasonOf(from.receive(reflected))).to.equal('wrong-secret');
  });

  it('makes the acceptor refuse an empty proof and a proof of another length', () => {
    for (const wrong of ['', 'ab', 'z'.repeat(64), 'é'.repeat(64)]) {
      const to = acceptor('s');
      greet(dialler('s'), to);
      expect(reasonOf(tell(to, 'PROOF', wrong))).to.equal('wrong-secret');
    }
  });

  it('makes the dialler refuse an empty READY when it has a secret', () => {
    const from = dialler('s');
    from.receive(argsOf(greet(from, acceptor('s'))));
    expect(reasonOf(tell(from, 'READY', ''))).to.equal('wrong-secret');
  });

  it('makes the dialler refuse a monitor other than the one it dialled', () => {
    const C = monitorId('10.0.0.7:26379');
    const from = dialler(null);
    const greeting = JSON.parse(greet(from, acceptor(null)).args?.[2] ?? '');
    for (const lie of [{ monitor: C }, { peer: C }]) {
      const step = tell(dialler(null), 'CHALLENGE', JSON.stringify({ ...greeting, ...lie }));
      expect(reasonOf(step)).to.equal('other-monitor');
    }
  });

  it('makes the dialler refuse a monitor that claims to have no secret', () => {
    const from = dialler('s');
    const greeting = JSON.parse(greet(from, acceptor('s')).args?.[2] ?? '');
    const challenge = JSON.stringify({ ...greeting, chosen: null });
    expect(reasonOf(tell(from, 'CHALLENGE', challenge))).to.equal('secret-missing-there');
  });

  it('reports any other reply as "not a Quorate monitor"', () => {
    const step = dialler(null).receive(bytes(['-ERR', 'unknown', 'command']));
    expect(step).to.deep.include({ kind: 'refused', args: null });
    expect(reasonOf(step)).to.equal('not-quorate');
  });

  const REFUSED: readonly [string, () => HandshakeStep, string][] = [
    ['an unknown monitor', () => greet(dialler(null), acceptor(null, { isKnown: false })), 'unknown-here'],
    ['a monitor that expects a different peer', () => greet(dialler(null, A, A), acceptor(null)), 'meant-for-another'],
    ['a monitor with a larger id', () => greet(dialler(null, A, B), acceptor(null, { self: A })), 'wrong-direction'],
    ['a monitor with the same id', () => greet(dialler(null, B, B), acceptor(null)), 'wrong-direction'],
    ['a secret that it does not know', () => greet(dialler('s'), acceptor(null)), 'secret-missing-here'],
    ['a missing secret', () => greet(dialler(null), acceptor('s')), 'secret-missing-there'],
    ['a proof before the greeting', () => tell(acceptor('s'), 'PROOF', ''), 'malformed'],
    ['a greeting that is not JSON', () => tell(acceptor(null), 'LINK', '{'), 'malformed'],
    ['a greeting without fields', () => tell(acceptor(null), 'LINK', '{}'), 'malformed'],
    [
      'another version',
      () => meet(dialler(null, B, A, { oldest: 2, newest: 3, level: null }), acceptor(null)),
      'other-protocol',
    ],
    ['a refusal', () => tell(acceptor(null), 'REFUSED', '{}'), 'malformed'],
  ];
  for (const [what, attempt, reason] of REFUSED) {
    it(`makes the acceptor refuse ${what}`, () => {
      expect(reasonOf(attempt())).to.equal(reason);
    });
  }

  it('never throws, and never succeeds with random arguments', () => {
    const word = fc.oneof(
      fc.string(),
      fc.json(),
      fc.constantFrom('QUORATE', 'LINK', 'PROOF', 'CHALLENGE', 'READY', 'REFUSED'),
    );
    fc.assert(
      fc.property(fc.array(fc.array(word, { maxLength: 4 }), { maxLength: 4 }), (commands) => {
        const ends = [dialler('s'), acceptor('s')];
        for (const end of ends)
          for (const command of commands) expect(end.receive(bytes(command)).kind).to.not.equal('done');
      }),
    );
  });
});
