import { expect } from 'chai';
import { sampleSnapshot } from '../../../kit/monitor/sample-snapshot.js';
import { useHttpBed } from './use-http-bed.js';

describe('the stream for the live page', () => {
  const bed = useHttpBed();

  /** The names of the first messages, up to `now`. */
  const firstMessages = async (path: string): Promise<readonly string[]> => {
    const stop = new AbortController();
    const { body } = await fetch(`http://${bed.host}:${bed.server.port}${path}`, { signal: stop.signal });
    let text = '';
    for await (const bytes of body ?? []) {
      text += Buffer.from(bytes).toString();
      if (text.includes('event: now\n')) break;
    }
    stop.abort();
    return [...text.matchAll(/^event: (.+)$/gm)].map(([, name = '']) => name);
  };
  const EVERYTHING = ['overview', 'status', 'group', 'change', 'history', 'lag', 'addresses', 'now'];

  it('includes all details if there is only one group', async () => {
    expect(await firstMessages('/api/v1/live')).to.have.members(EVERYTHING);
  });

  it('includes the details of one of several groups only if the path names it', async () => {
    bed.supervisor.snapshots = [sampleSnapshot(), sampleSnapshot({ group: 'billing' })];
    expect(await firstMessages('/api/v1/live')).to.deep.equal(['overview', 'overview', 'status', 'now']);
    expect(await firstMessages('/api/v1/groups/billing/live')).to.have.members(['overview', ...EVERYTHING]);
  });
});
