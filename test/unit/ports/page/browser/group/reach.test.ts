import { expect } from 'chai';
import { monitorId, serverId, type Evidence } from '../../../../../../sentinel/index.js';
import { groupDocument } from '../../../../../../src/api/group.js';
import { cutTexts, reachOf } from '../../../../../../src/ports/page/browser/group/reach.js';
import {
  NOW_UNIX_MS,
  sampleMonitor,
  sampleSnapshot,
  sampleServer,
  sampleView,
} from '../../../../../kit/monitor/sample-snapshot.js';

const HOSTS = [5, 6, 7];
const hostOf = (n: number): string => `10.0.0.${n}`;

/** What host 5 knows. `sees`: for each monitor that it hears, what that one sees of the servers on hosts 5, 6 and 7. */
function reach(sees: Readonly<Record<number, readonly (Evidence | null)[]>>) {
  const servers = HOSTS.map((n, place) => {
    const server = serverId(`${hostOf(n)}:6379`);
    const views = Object.entries(sees).map(([from, evidence]) => ({
      monitor: monitorId(`${hostOf(Number(from))}:26379`),
      view: sampleView({ server, evidence: evidence[place] ?? null }),
    }));
    return sampleServer({ server, views });
  });
  const monitors = HOSTS.map((n) =>
    sampleMonitor({ monitor: monitorId(`${hostOf(n)}:26379`), isSelf: n === 5, isLive: n in sees }),
  );
  const snapshot = sampleSnapshot({ servers, monitors });
  return reachOf(groupDocument({ snapshot, engine: 'redis', nowUnixMs: NOW_UNIX_MS }));
}

/** One line for each host: what it sees of the others. */
function rowsOf({ hosts, sees }: ReturnType<typeof reachOf>): string[] {
  return hosts.map((from) => hosts.map((to) => sees(from, to)).join(' '));
}

describe('who reaches whom', () => {
  it('is everybody when all is well, also if a server does not run', () => {
    const well = reach({ 5: [null, null, 'refused'], 6: [null, null, 'refused'], 7: [null, null, 'refused'] });
    expect(rowsOf(well)).to.deep.equal(['itself yes yes', 'yes itself yes', 'yes yes itself']);
    expect([well.cutAt, cutTexts(well)]).to.deep.equal([3, []]);
  });

  it('shows the cut between the asked monitor and the hosts that it does not hear', () => {
    const cut = reach({ 5: [null, 'silent', null], 7: [null, 'silent', null] });
    expect(cut.hosts.slice(cut.cutAt)).to.deep.equal(['10.0.0.6']);
    expect(rowsOf(cut)).to.deep.equal(['itself yes no', 'yes itself no', 'unknown unknown itself']);
    expect(cutTexts(cut)).to.deep.equal(['Nobody reaches 10.0.0.6: the host is down, or cut off.']);
  });

  it('shows a cut between two hosts that a third one can reach', () => {
    const cut = reach({ 5: [null, null, 'silent'], 6: [null, null, null] });
    expect(cutTexts(cut)).to.deep.equal([
      '10.0.0.5 cannot reach 10.0.0.7, but 10.0.0.6 can: the network between them is broken.',
    ]);
  });

  it('does not take a server that hangs for a cut', () => {
    const hanging = reach({ 5: [null, null, 'silent'], 6: [null, null, 'silent'], 7: [null, null, 'silent'] });
    expect(cutTexts(hanging)).to.deep.equal([]);
  });
});
