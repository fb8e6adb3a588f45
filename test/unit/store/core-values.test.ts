import { expect } from 'chai';
import { EMPTY_RECORD } from '../../../sentinel/model/group-state.js';
import {
  create,
  monitorId,
  serverId,
  smallGroup,
  step,
  takeEffects,
  type DurableRecord,
  type Input,
  type Message,
  type State,
} from '../../../sentinel/index.js';
import { parseInfo } from '../../../src/engines/redis/connection/info.js';
import { reportOf } from '../../../src/engines/redis/session/report.js';
import { decodeBatch, encodeBatch, encodeMessage } from '../../../src/net/peers/message-codec.js';
import { formatState, parseState } from '../../../src/store/state-format.js';

const SELF = monitorId('10.0.0.5:26379');
const PEER = monitorId('10.0.0.6:26379');
const MASTER = serverId('10.0.0.5:6379');
const ID = 'a'.repeat(40);

const MEMBERS = { order: [MASTER, '10.0.0.6:6379'], voters: [SELF, PEER] };
const GROUP_STATE = {
  epoch: 3,
  version: 1,
  phase: 'stable',
  master: MASTER,
  target: null,
  sinceUnixMs: 1,
  ...MEMBERS,
  former: [{ monitor: '10.0.0.9:26379', server: '10.0.0.9:6379', atUnixMs: 1 }],
  next: null,
  pause: null,
};

/** The value as one field of a line. */
const word = (value: unknown): string => (typeof value === 'string' ? value : JSON.stringify(value));

/** Values that no correct peer or server sends. */
const INVALID = [
  '',
  ' ',
  'x',
  'x y:7000',
  'a:0',
  'a:99999',
  'a:007',
  '::1:6379',
  '[::1:6379',
  'a\nb:1',
  'é:1',
  '__proto__',
  'x'.repeat(300),
  `${'x'.repeat(300)}:1`,
  -1,
  0.5,
  1e300,
  2 ** 53,
  null,
  true,
  [],
  {},
];

describe('values that the core receives from outside', () => {
  const config = smallGroup({ self: SELF, servers: [MASTER], voters: [SELF, PEER] });
  let state: State;

  beforeEach(() => {
    state = create(config, { seed: 1, now: 0, record: EMPTY_RECORD });
  });

  /** Gives these inputs to the core. Returns the records that it saves and the messages that it sends. */
  const take = (inputs: readonly Input[]): { records: DurableRecord[]; said: Message[] } => {
    for (const [place, input] of inputs.entries()) step(state, input, place + 1);
    const effects = takeEffects(state);
    return {
      records: effects.flatMap((effect) => (effect.kind === 'persist' ? [effect.record] : [])),
      said: effects.flatMap((effect) => (effect.kind === 'send' ? [effect.message] : [])),
    };
  };
  const expectReadable = (records: readonly DurableRecord[]): void => {
    for (const record of records) {
      const saved = formatState({ runId: ID, sequence: 0, records: new Map([['g', record]]) });
      expect(parseState(saved, 'state.json').records.get('g')).to.deep.equal(record);
    }
  };
  const decoded = (messages: unknown): Input[] => {
    const batch = decodeBatch(Buffer.from(JSON.stringify(messages)));
    const entries = batch.isValid ? batch.entries : [];
    return entries.flatMap((entry) =>
      entry.isValid && 'message' in entry ? [{ kind: 'received', from: PEER, message: entry.message } as const] : [],
    );
  };

  it('can be saved and read back, whatever a peer sends in one field of a group state', () => {
    let kept = 0;
    for (const message of [
      { kind: 'write', groupState: GROUP_STATE },
      { kind: 'groupState', groupState: GROUP_STATE },
      { kind: 'voteRequest', epoch: 4, purpose: 'failover', groupState: GROUP_STATE },
    ]) {
      for (const damaged of eachDamaged(message)) {
        state = create(config, { seed: 1, now: 0, record: EMPTY_RECORD });
        const { records } = take(decoded([{ g: 'g', m: damaged }]));
        kept += records.length;
        expectReadable(records);
      }
    }
    expect(kept).to.be.above(10);
  });

  it('can be saved and read back, by every peer too, whatever a server reports about its replicas', () => {
    const replicas = INVALID.map((value, place) => `slave${place}:ip=${word(value)},port=7000,state=online`);
    const good = 'slave99:ip=10.0.0.7,port=6379,state=online';
    const lines = ['role:master', `master_replid:${ID}`, 'master_repl_offset:5', ...replicas, good];
    const report = reportOf(parseInfo(lines.join('\r\n')), { instance: 'run', priority: 100 });
    if (report.kind === 'failure') throw new Error(report.why);
    const result = { ...report, isFenced: null, refusal: null, shortage: null, hasData: null };
    const { records, said } = take([
      { kind: 'linked', peer: PEER },
      { kind: 'probed', server: MASTER, result },
    ]);
    expect(report.replicas).to.include('10.0.0.7:6379');
    expectReadable(records);
    const heard = decodeBatch(Buffer.from(encodeBatch(said.map((message) => encodeMessage('g', message)))));
    expect(heard.isValid && heard.entries.every((entry) => entry.isValid && entry.omitted === null)).to.equal(true);
  });
});

/** One copy of the message for each combination of a field and an invalid value. */
function eachDamaged(message: object): unknown[] {
  const text = JSON.stringify(message);
  const places = pathsIn(message).filter((path) => path.at(-1) !== 'kind');
  return places.flatMap((path) =>
    INVALID.map((value) => {
      const copy = JSON.parse(text) as Branch;
      const holder = path.slice(0, -1).reduce((branch, key) => branch[key] as Branch, copy);
      holder[path.at(-1) ?? ''] = value;
      return copy;
    }),
  );
}

type Branch = Record<string, unknown>;

function pathsIn(value: unknown): string[][] {
  if (typeof value !== 'object' || value === null) return [];
  return Object.entries(value).flatMap(([key, inner]) => [[key], ...pathsIn(inner).map((path) => [key, ...path])]);
}
