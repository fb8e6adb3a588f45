import { expect } from 'chai';
import { setReport, violationsOf } from '../../../../kit/lab/writes/set-report.js';
import { readHistory } from '../../../../kit/lab/writes/write-history.js';

const LOG = [
  'acknowledged 0 10.000 11.000 a:1',
  'acknowledged 1 20.000 21.000 a:1',
  'refused 2 30.000 31.000 a:1 NOREPLICAS',
  'unknown 3 40.000 45.000 a:1',
  'acknowledged 4 400.000 401.000 b:1',
  'acknowledged 5 410.000 411.000 b',
].join('\n');

describe('the lab report', () => {
  const writes = readHistory('c', LOG);

  it('reads the log of a client, except for an incomplete line', () => {
    expect(writes.map(({ value, outcome, code }) => [value, outcome, code])).to.deep.equal([
      [0, 'acknowledged', ''],
      [1, 'acknowledged', ''],
      [2, 'refused', 'NOREPLICAS'],
      [3, 'unknown', ''],
      [4, 'acknowledged', ''],
    ]);
  });

  it('counts the writes that are lost, and those that exist without an acknowledgement', () => {
    const report = setReport({ writes, survivors: new Map([['c', new Set([0, 3, 4])]]), lapses: [] });
    expect(report).to.include({ total: 5, acknowledged: 3, survivors: 3, foundUnacknowledged: 1, foundRefused: 0 });
    expect(report.lost.map(({ value }) => value)).to.deep.equal([1]);
    expect(violationsOf(report)).to.deep.equal(['1 writes were lost that a master with a majority had acknowledged']);
  });

  it('excuses the loss of writes that a server acknowledged without a majority', () => {
    const lapses = [{ server: 'a:1', fromMs: 20, toMs: 100 }];
    const report = setReport({ writes, survivors: new Map([['c', new Set([0, 4])]]), lapses });
    expect(report.lostInLapse).to.equal(1);
    expect(violationsOf(report)).to.deep.equal([]);
  });

  it('excuses a write that waited for a stopped server, but none that was sent well after the repair', () => {
    const late = readHistory('c', 'acknowledged 0 90.000 160.000 a:1\nacknowledged 1 155.000 160.000 a:1\n');
    const lapses = [{ server: 'a:1', fromMs: 20, toMs: 100 }];
    const { unexcused } = setReport({ writes: late, survivors: new Map(), lapses });
    expect(unexcused.map(({ value }) => value)).to.deep.equal([1]);
  });

  it('requires that lost writes are in lost-and-found, if there is one', () => {
    const given = {
      writes,
      survivors: new Map([['c', new Set([0])]]),
      lapses: [{ server: 'a:1', fromMs: 0, toMs: 500 }],
    };
    const excused = { ...given, lapses: [...given.lapses, { server: 'b:1', fromMs: 0, toMs: 500 }] };
    const kept = (...values: number[]) => setReport({ ...excused, kept: new Map([['c', new Set(values)]]) });
    expect(kept(1, 4)).to.include({ lostAndFound: 2 });
    expect(violationsOf(kept(1, 4))).to.deep.equal([]);
    expect(violationsOf(kept(1, 2))).to.deep.equal(['1 writes were lost and not saved']);
    expect(setReport(excused)).to.include({ lostAndFound: null });
    expect(violationsOf(setReport(excused))).to.deep.equal([]);
  });

  it('finds a single acknowledgement of a second server', () => {
    const more = readHistory('d', 'acknowledged 0 15.000 16.000 b:1\n');
    const { overlaps, overlapMs } = setReport({ writes: [...writes, ...more], survivors: new Map(), lapses: [] });
    expect(overlaps).to.deep.equal([{ servers: ['a:1', 'b:1'], fromMs: 16, toMs: 16, writes: 1 }]);
    expect(overlapMs).to.equal(0);
  });

  it('measures how long two servers acknowledged writes at the same time', () => {
    const more = readHistory('d', 'acknowledged 0 15.000 16.000 b:1\nacknowledged 1 15.000 30.000 b:1\n');
    const { overlapMs } = setReport({ writes: [...writes, ...more], survivors: new Map(), lapses: [] });
    expect(overlapMs).to.equal(5);
  });
});
