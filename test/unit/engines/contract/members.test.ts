import { expect } from 'chai';
import { serverId } from '../../../../sentinel/index.js';
import { identifyMember } from '../../../../src/engines/contract/members.js';

/** Identifies the first server. `?` has never responded, and a member with `!` is down. */
function identify(names: string, members: string): string | null {
  const servers = names
    .split(' ')
    .map((name, n) => [serverId(`10.0.0.${n + 5}:1`), { name: name === '?' ? null : name }] as const);
  const reported = members.split(' ').map((each) => ({ name: each.replace('!', ''), isUp: !each.includes('!') }));
  return identifyMember(serverId('10.0.0.5:1'), new Map(servers), reported)?.name ?? null;
}

describe('the member of a watched cluster that a server is', () => {
  it('is found by its reported name, by its address, or as the only one that is down', () => {
    expect(identify('a b c', 'a b c')).to.equal('a');
    expect(identify('? ? c', '10.0.0.5:1! b! c')).to.equal('10.0.0.5:1');
    expect(identify('? b c', 'rabbit@10.0.0.5 b c')).to.equal('rabbit@10.0.0.5');
    expect(identify('? b c', 'a! b c')).to.equal('a');
  });

  it('is none if the other servers account for all members', () => {
    expect([identify('a b c', 'b c'), identify('? b c', 'b c'), identify('? ? c', 'b! c')]).to.eql([null, null, null]);
  });

  it('is never guessed', () => {
    const cases = { '? ? c': 'a! b! c', '? b c': 'x b c', 'a b c': 'a b c x', 'a b x': 'a b c' };
    for (const [names, members] of Object.entries(cases))
      expect(() => identify(names, members), names).to.throw('cannot be matched');
  });
});
