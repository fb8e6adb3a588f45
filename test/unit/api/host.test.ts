import { expect } from 'chai';
import { snapshot, type GroupSnapshot, type ServerSnapshot } from '../../../sentinel/show/snapshot.js';
import { ledBlocker } from '../../../src/api/host.js';
import { Lab, S } from '../../kit/worlds/lab.js';

/** A healthy group as the monitor of server `n` sees it, except for the status of that server. */
function withLocalStatus(n: number, status: ServerSnapshot['status']): GroupSnapshot {
  const group = snapshot(Lab.healthy({ self: n }).passHealthy(100).state);
  return { ...group, servers: group.servers.map((each) => (each.server === S(n) ? { ...each, status } : each)) };
}

describe('the restart of a host', () => {
  const busy = { kind: 'down', evidence: 'silent', activity: 'slow-command' } as const;

  for (const [title, n, status] of [
    ['is suspended', 6, { kind: 'down', evidence: 'silent', activity: 'suspended' }],
    ['was a master, and is busy', 5, busy],
    ['has diverged writes that could not be saved', 6, { kind: 'divergedWritesNotSaved' }],
  ] as const) {
    it(`is unsafe while its server ${title}`, () => {
      expect(ledBlocker(withLocalStatus(n, status), 2)).to.include('may hold writes that exist nowhere else');
    });
  }

  it('is unsafe while its server is a former master that has not been compared yet', () => {
    const group = withLocalStatus(6, { kind: 'ok' });
    const servers = group.servers.map((each) => ({
      ...each,
      views: each.views.map(({ monitor, view }) => ({ monitor, view: { ...view, role: 'master' as const } })),
    }));
    expect(ledBlocker({ ...group, servers }, 2)).to.include('may hold writes that exist nowhere else');
  });

  it('is safe while its replica is busy', () => {
    expect(ledBlocker(withLocalStatus(6, busy), 2)).to.equal(null);
  });
});
