import { expect } from 'chai';
import { holdingsOf } from '../../../../kit/lab/watch/holdings.js';
import type { FrameForm, AttributedFrame } from '../../../../kit/lab/watch/frames.js';
import { announcedBy } from '../../../../../tools/bench/address/frames.js';
import { hasViolation, lineOf, reportOf, type RunResult } from '../../../../../tools/bench/address/report.js';

const HOLDINGS = [
  ...holdingsOf(1, [line(5, 'a', 'here', 0), line(5, 'b', 'here', 0), line(1025, 'a', 'away', 1020)]),
  ...holdingsOf(2, [line(1100, 'a', 'here', 1095), line(1110, 'b', 'here', 1105)]),
];
const FRAMES = [
  frame(990, 1, 'announce-reply', 'a'),
  frame(1020, 1, 'answer', 'a'),
  frame(1000, 1, 'answer', 'b'),
  frame(1101, 2, 'answer', 'a'),
  frame(1105, 2, 'announce-request', 'a'),
  frame(1106, 2, 'announce-reply', 'a'),
  frame(1125, 2, 'announce-na', 'b'),
  frame(1205, 2, 'announce-request', 'a'),
  frame(3200, 2, 'announce-request', 'a'),
];
const HEARD = { holdings: HOLDINGS, addresses: ['a', 'b'], old: 1, atMs: 1000 };

describe('the frames after a fault', () => {
  it('are summarized with the time until another host has announced every address', () => {
    expect(announcedBy({ ...HEARD, frames: FRAMES })).to.deep.equal({
      firstMs: 125,
      sinceLastClaimMs: 125,
      requests: 2,
      replies: 1,
      advertisements: 1,
      wrong: [],
    });
  });

  it('are summarized without that time if no other host announces an address', () => {
    const { firstMs, sinceLastClaimMs } = announcedBy({ ...HEARD, frames: FRAMES.filter(({ host }) => host === 1) });
    expect([firstMs, sinceLastClaimMs]).to.deep.equal([null, null]);
  });

  it('are invalid if their sender does not hold the address; only those after the fault count', () => {
    const late = frame(1300, 1, 'answer', 'a');
    const early = frame(900, 2, 'answer', 'a');
    expect(announcedBy({ ...HEARD, frames: [early, ...FRAMES, late] }).wrong).to.deep.equal([late]);
  });
});

describe('the address report', () => {
  const announced = announcedBy({ ...HEARD, frames: FRAMES });
  const answers = [
    { atMs: 1101, host: 2, gapMs: 81 },
    { atMs: 1120, host: 2, gapMs: 120 },
  ];
  const idle = [{ address: 'a', resetMs: 20, sinceLastAnswerMs: -1, writesMs: 150 }];
  const results: RunResult = { what: 'quorate: switchover', atMs: 1000, answers, overlapMs: 0, announced, idle };
  const gone: RunResult = { ...results, what: 'quorate: gone', answers: [], idle: [] };

  it('has a row for each fault, with the times of both addresses, the announcements and the idle clients', () => {
    const rows = reportOf([results, { ...results, answers: answers.map((each) => ({ ...each, gapMs: 200 })) }, gone]);
    expect(rows).to.include('| quorate: switchover | 2 | 101 (101) | 120 (120) | 200 (200) | 200 (200) | 0 |\n');
    expect(rows).to.include('| quorate: gone | 1 | - | - | - | - | 0 |\n');
    expect(rows).to.include('| quorate: switchover | 125 (125) | 125 (125) | 2 | 1 | 1 | 0 |\n');
    expect(rows).to.include('| switchover, through a | 2 | 20 (20) | -1 (-1) | 150 (150) |\n');
    expect(reportOf([gone])).not.to.include('idle');
  });

  it('shows a violation if two hosts held an address or a host sent invalid frames, and lists those frames', () => {
    const wrong = { ...results, announced: { ...announced, wrong: [frame(1300, 1, 'answer', 'a')] } };
    expect([results, { ...results, overlapMs: 5 }, wrong].map(hasViolation)).to.deep.equal([false, true, true]);
    expect(lineOf(wrong)).to.include('; invalid frames: 1: after 300 ms answer of a by 1');
    expect(lineOf(gone)).to.equal('quorate: gone: -, overlap 0 ms\n');
  });
});

function line(atMs: number, address: string, text: string, lastMs: number) {
  return { atMs, address, text, lastMs };
}

function frame(atMs: number, host: number, form: FrameForm, address: string): AttributedFrame {
  return { atMs, sinceMs: atMs, host, form, address, mac: '02:00:00:00:00:05' };
}
