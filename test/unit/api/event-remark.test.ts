import { expect } from 'chai';
import type { GroupEvent, ServerProspect } from '../../../sentinel/index.js';
import { remarkOn } from '../../../src/api/event-remark.js';
import { sampleSnapshot } from '../../kit/monitor/sample-snapshot.js';
import { S } from '../../kit/worlds/lab.js';

const circumstances = { atUnixMs: 1, version: null, master: S(5) };
const promotion: GroupEvent = { kind: 'promotionStarted', server: S(6), ...circumstances };

/** The group while server 6 lacks these bytes. */
function groupWith(lagBytes: number | null, isOdown: boolean) {
  const servers = sampleSnapshot().servers.map((each) => ({
    ...each,
    lagBytes,
    isOdown: isOdown && each.server === S(5),
  }));
  const excluded: ServerProspect = { server: S(6), kind: 'excluded', unfit: 'priority-0' };
  return {
    snapshot: () => sampleSnapshot({ servers }),
    forecast: () => ({ servers: [excluded], hosts: [], budget: null }),
  };
}

describe('the remark on an event', () => {
  it('says why no replica can be promoted', () => {
    const remark = remarkOn({ kind: 'noSuccessor', ...circumstances }, groupWith(0, true));
    expect(remark?.text).to.equal(': 10.0.0.6:6379 (its priority is 0)');
  });

  it('says how much is lost by a promotion in the place of a lost master', () => {
    expect(remarkOn(promotion, groupWith(6_100_000, true))).to.deep.equal({
      text: '; it lacks 6.1 MB of the writes',
      data: { missing_bytes: 6_100_000 },
    });
  });

  it('has the number that the operator accepted', () => {
    const behind: ServerProspect = {
      server: S(6),
      kind: 'excluded',
      unfit: 'too-far-behind',
      missingBytes: 7_000_000,
      allowedBytes: 0,
    };
    const group = { ...groupWith(500, true), forecast: () => ({ servers: [behind], hosts: [], budget: null }) };
    expect(remarkOn(promotion, group)?.data).to.deep.equal({ missing_bytes: 7_000_000 });
  });

  it('is missing where nothing is lost', () => {
    expect(remarkOn(promotion, groupWith(0, true))).to.equal(null);
    expect(remarkOn(promotion, groupWith(null, true))).to.equal(null);
    expect(remarkOn(promotion, groupWith(500, false))).to.equal(null);
  });
});
