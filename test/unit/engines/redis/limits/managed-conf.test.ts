import { expect } from 'chai';
import { isFence } from '../../../../../src/engines/redis/limits/write-limits.js';
import { readText } from '../../../../kit/source/source-tree.js';

describe('conf/redis-managed.conf', () => {
  const directives = new Map(
    readText('conf/redis-managed.conf')
      .split('\n')
      .filter((line) => line !== '' && !line.startsWith('#'))
      .map((line) => line.split(' ') as [string, string]),
  );

  it('sets a fence, lets full syncs be withheld, and preserves the replication ID', () => {
    expect(directives.get('repl-diskless-sync')).to.equal('yes');
    expect(directives.get('repl-backlog-ttl')).to.equal('0');
    expect([...directives.keys()]).to.have.length(4);
    const [replicas, lag] = ['min-replicas-to-write', 'min-replicas-max-lag'].map((name) =>
      Number(directives.get(name)),
    );
    expect(isFence({ min_replicas_to_write: replicas ?? 0, min_replicas_max_lag: lag ?? 0 })).to.equal(true);
  });

  it('is named in the reference', () => {
    expect(readText('docs/concepts/fencing.md')).to.include('include /etc/quorate/redis-managed.conf');
  });
});
