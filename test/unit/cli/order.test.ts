import { expect } from 'chai';
import { sampleSnapshot } from '../../kit/monitor/sample-snapshot.js';
import { S } from '../../kit/worlds/lab.js';
import { ts } from './ts-bed.js';
import { useHttpBed } from '../ports/http/use-http-bed.js';

describe('ts add server with other servers than the group has', () => {
  const bed = useHttpBed();
  const servers = ['10.0.0.5', '10.0.0.6', '10.0.0.10'];

  it('submits an operation, and changes nothing itself', async () => {
    await ts(['add', 'server', ...servers, '--monitor', bed.address]);
    expect(bed.supervisor.submissions).to.have.length(1);
    expect(bed.supervisor.submissions[0]).to.deep.include({ kind: 'set-servers', servers });
    expect(bed.supervisor.requests).to.deep.equal([]);
  });

  it('asks a member when it runs on a host that has only its own configuration', async () => {
    const newcomer = await bed.startOther({ host: '127.0.0.2' });
    const order = [5, 6, 10].map(S);
    newcomer.supervisor.snapshots = [sampleSnapshot({ order, master: null, sinceUnixMs: null, hasQuorum: false })];
    newcomer.supervisor.answer = { isDone: false, code: 'E_NO_QUORUM', text: '0 of 4 monitors are reachable' };
    const line = ['add', 'server', ...servers, '--monitor', newcomer.address];
    await ts([...line, '--monitor', bed.address]);
    expect([bed.supervisor.submissions.length, newcomer.supervisor.submissions.length]).to.deep.equal([1, 0]);
    expect((await ts(line)).stderr).to.equal('ts: 0 of 4 monitors are reachable [E_NO_QUORUM]\n');
  });
});
