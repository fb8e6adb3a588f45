import { expect } from 'chai';
import { ModelServer } from '../../../../../tools/simulator/model/model-server.js';

const FAULTS: readonly ((server: ModelServer) => unknown)[] = [
  (server) => server.fence(true),
  (server) => (server.isHung = true),
  (server) => (server.isUp = false),
  (server) => (server.replicaRule = { minReplicas: 1, withinMs: -1 }),
];

describe('a model server', () => {
  it('executes one command after the other when it is slow, with a limit for the total wait', () => {
    const server = new ModelServer(5);
    server.slowMs = 400;
    expect([0, 0, 0].map((atMs) => server.enqueue(atMs))).to.deep.equal([400, 800, 1200]);
    for (let count = 0; count < 100; count++) server.enqueue(0);
    server.slowMs = 0;
    expect(server.enqueue(0)).to.equal(1000);
  });

  it('accepts writes as a master, unless it is fenced, hung, down or without its replicas', () => {
    const { master } = pair();
    expect(master.isWritable).to.equal(true);
    for (const inject of FAULTS) {
      const { master: faulty } = pair();
      inject(faulty);
      expect(faulty.isWritable, String(inject)).to.equal(false);
    }
  });

  it('has every write of its master at once', () => {
    const { master, replica } = pair();
    master.write(10);
    replica.replicate(master);
    expect(replica.position).to.deep.equal(master.position);
  });

  it('stays behind its master by the given lag, but never goes back', () => {
    const { master, replica } = pair();
    master.write(100);
    replica.replicate(master);
    replica.lagBytes = 60;
    replica.replicate(master);
    expect(replica.position.offset).to.equal(100);
    master.write(100);
    replica.replicate(master);
    expect(replica.position.offset).to.equal(140);
  });

  it('begins a new lineage when it is promoted, and remembers where', () => {
    const { master, replica } = pair();
    master.write(10);
    replica.replicate(master);
    replica.promote();
    expect(replica.position.ancestors).to.deep.equal([{ lineage: master.position.lineage, forkOffset: 10 }]);
    expect([replica.isFenced, replica.isWritable]).to.deep.equal([true, false]);
    replica.fence(false);
    expect(replica.isWritable).to.equal(true);
  });

  it('copies all data again when it has writes that its master does not have', () => {
    const { master, replica } = pair();
    replica.promote();
    replica.fence(false);
    replica.write(50);
    replica.follow(master.id);
    replica.replicate(master);
    expect(replica.report([])).to.have.nested.property('upstream.isSyncing', true);
    replica.now = 400;
    replica.replicate(master);
    expect(replica.position).to.deep.equal(master.position);
  });

  it('runs its backlog when it resumes, and drops it when it restarts', () => {
    const { master } = pair();
    master.isHung = true;
    master.backlog.push(() => void master.fence(true));
    master.wake();
    expect(master.isFenced).to.equal(true);
    master.startsFenced = true;
    master.backlog.push(() => void master.fence(false));
    master.restart();
    master.wake();
    expect(master.isFenced).to.equal(true);
  });
});

function pair(): { master: ModelServer; replica: ModelServer } {
  const [master, replica] = [new ModelServer(5), new ModelServer(6)];
  master.startsFenced = false;
  master.restart('master');
  replica.follow(master.id);
  replica.replicate(master);
  return { master, replica };
}
