import { expect } from 'chai';
import type { Change } from '../../../../sentinel/model/request.js';
import { watchCommits } from '../../../../tools/simulator/checkers/acknowledged-writes.js';
import { writableServers } from '../../../../tools/simulator/model/group-health.js';
import { injectFault } from '../../../../tools/simulator/scenario/faults.js';
import { startAgents } from '../../../../tools/simulator/world/synchronous-replication.js';
import type { World } from '../../../../tools/simulator/world/world.js';
import { formedWorld } from '../../../kit/worlds/world-steps.js';

describe('a synchronous failover whose end no monitor has stored', () => {
  it('does not return to the suspended master while the successor that has committed is down', () => {
    const world = commitAndForget();
    world.killServer(6);
    resume(world, [7]);
    expect(writableServers(world)).to.deep.equal([]);
    world.server(6).restart();
    world.start(6);
    expectNewMaster(world);
  });

  it('does not return to the suspended master while every promotion fails', () => {
    const world = commitAndForget();
    for (const n of [6, 7]) world.server(n).failsToPromote = true;
    resume(world, [6, 7]);
    expect(writableServers(world)).to.deep.equal([]);
    for (const n of [6, 7]) world.server(n).failsToPromote = false;
    expectNewMaster(world);
  });

  it('does not take an emptied server for a witness', () => {
    const world = commitAndForget();
    world.killServer(6);
    world.server(7).restart('empty');
    resume(world, [6, 7]);
    expect(writableServers(world)).to.deep.equal([]);
    world.server(6).restart();
    world.runUntil('server 6 accepts writes', () => writableServers(world).includes(world.server(6).id));
  });

  it('returns to the old master if all other servers are empty', () => {
    const world = commitAndForget({ watch: [] });
    for (const n of [6, 7]) world.server(n).restart('empty');
    resume(world, [6, 7]);
    expect(writableServers(world)).to.deep.equal([world.server(5).id]);
  });

  it('refuses an order that would record the old master, but lets the operator force that master', () => {
    const world = commitAndForget({ watch: [] });
    for (const n of [6, 7]) world.killServer(n);
    world.server(5).restart();
    resume(world, [7]);
    const order = [5, 7, 6].map((n) => world.server(n).id);
    expect(answerTo(world, { kind: 'order', order })).to.include('a failover is in progress');
    expect(writableServers(world)).to.deep.equal([]);
    answerTo(world, { kind: 'force', server: world.server(5).id });
    expect(writableServers(world)).to.deep.equal([world.server(5).id]);
  });
});

function answerTo(world: World, change: Change): string {
  world.request(5, change.kind, change);
  world.runUntil('the request is answered', () => world.answers.has(change.kind));
  return world.answers.get(change.kind)?.text ?? '';
}

/** Server 6 replaces server 5 and acknowledges a commit. The monitors that know it die with only the plan on disk. */
function commitAndForget({ watch } = { watch: [watchCommits] }): World {
  const world = formedWorld({ seed: 2, settings: { acknowledgements: 1 }, watch });
  startAgents(world, 1);
  world.write(world.server(5), 100);
  injectFault(world, { kind: 'slowDisks', ms: 300, jitterMs: 0 }, 0);
  world.run(5000);
  world.server(5).isHung = true;
  world.network.cut(5);
  world.runUntil('server 6 accepts writes', () => writableServers(world).includes(world.server(6).id));
  world.run(60);
  world.write(world.server(6), 500);
  world.run(60);
  for (const n of [6, 7]) world.kill(n);
  expect([6, 7].map((n) => world.host(n).disk?.groupState?.phase)).to.deep.equal(['promoting', 'promoting']);
  injectFault(world, { kind: 'slowDisks', ms: 1, jitterMs: 0 }, 0);
  return world;
}

function resume(world: World, monitors: readonly number[]): void {
  for (const n of monitors) world.start(n);
  world.heal();
  world.run(8000);
}

function expectNewMaster(world: World): void {
  world.runUntil('a server accepts writes', () => writableServers(world).length > 0);
  expect(writableServers(world)).to.not.include(world.server(5).id);
  expect(world.server(7).position.offset).to.equal(600);
}
