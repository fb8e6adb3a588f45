import { expect } from 'chai';
import { monitorId, serverId, type Evidence } from '../../../../../sentinel/index.js';
import { partitionTexts, connectivityOf } from '../../../../../src/ports/page/browser/connectivity.js';
import { sampleMonitor, sampleServer, sampleView } from '../../../../kit/monitor/sample-snapshot.js';
import { sampleGroup } from '../../../../kit/monitor/sample-group.js';

const HOSTS = [5, 6, 7];
const hostOf = (n: number): string => `10.0.0.${n}`;

/** The view from host 5. `sees` has each live monitor's evidence against the servers on hosts 5, 6 and 7. */
function connectivity(sees: Readonly<Record<number, readonly (Evidence | null)[]>>) {
  const servers = HOSTS.map((n, index) => {
    const server = serverId(`${hostOf(n)}:6379`);
    const views = Object.entries(sees).map(([from, evidence]) => ({
      monitor: monitorId(`${hostOf(Number(from))}:26379`),
      view: sampleView({ server, evidence: evidence[index] ?? null }),
    }));
    return sampleServer({ server, views });
  });
  const monitors = HOSTS.map((n) =>
    sampleMonitor({ monitor: monitorId(`${hostOf(n)}:26379`), isSelf: n === 5, isLive: n in sees }),
  );
  return connectivityOf(sampleGroup({ servers, monitors }));
}

/** One row of the matrix per host. */
function rowsOf({ hosts, reaches }: ReturnType<typeof connectivityOf>): string[] {
  return hosts.map((from) => hosts.map((to) => reaches(from, to)).join(' '));
}

describe('connectivity', () => {
  it('is complete on a healthy network, even if a server is not running', () => {
    const healthy = connectivity({
      5: [null, null, 'refused'],
      6: [null, null, 'refused'],
      7: [null, null, 'refused'],
    });
    expect(rowsOf(healthy)).to.deep.equal(['itself yes yes', 'yes itself yes', 'yes yes itself']);
    expect([healthy.partitionAt, partitionTexts(healthy)]).to.deep.equal([3, []]);
  });

  it('shows a partition between the serving monitor and the hosts that it cannot reach', () => {
    const partitioned = connectivity({ 5: [null, 'silent', null], 7: [null, 'silent', null] });
    expect(partitioned.hosts.slice(partitioned.partitionAt)).to.deep.equal(['10.0.0.6']);
    expect(rowsOf(partitioned)).to.deep.equal(['itself yes no', 'yes itself no', 'unknown unknown itself']);
    expect(partitionTexts(partitioned)).to.deep.equal(['10.0.0.6 is unreachable: the host is down or partitioned.']);
  });

  it('shows a partition between two hosts that a third one can reach', () => {
    const partitioned = connectivity({ 5: [null, null, 'silent'], 6: [null, null, null] });
    expect(partitionTexts(partitioned)).to.deep.equal([
      '10.0.0.5 cannot reach 10.0.0.7, but 10.0.0.6 can: this is a partial network partition.',
    ]);
  });

  it('does not mistake a hung server for a partition', () => {
    const hung = connectivity({ 5: [null, null, 'silent'], 6: [null, null, 'silent'], 7: [null, null, 'silent'] });
    expect(partitionTexts(hung)).to.deep.equal([]);
  });
});
