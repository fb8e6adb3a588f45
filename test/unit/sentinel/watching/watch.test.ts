import { expect } from 'chai';
import { groupStatus } from '../../../../src/api/group-status.js';
import { noteText } from '../../../../src/texts/notes.js';
import { M, S } from '../../../kit/worlds/lab.js';
import { WatchingSite } from './watching-site.js';

describe('a watched group', () => {
  let site: WatchingSite;
  beforeEach(() => {
    site = new WatchingSite();
    site.run(5000);
  });

  const healthy = ['10.0.0.5 master ok', '10.0.0.6 replica ok', '10.0.0.7 replica ok'];
  const notes = (n: number) => site.snapshot(n).notes.map((note) => noteText(note));
  const states = () => [5, 6, 7].map((n) => groupStatus(site.snapshot(n)));

  it('looks the same on every monitor, and causes no event while it is healthy', () => {
    for (const n of [5, 6, 7]) expect(site.rows(n)).to.deep.equal(healthy);
    expect(states()).to.deep.equal(['ok', 'ok', 'ok']);
    expect(site.events).to.deep.equal([]);
  });

  it('sends no message while nothing changes', () => {
    const before = site.messages;
    site.run(60_000);
    expect(site.messages).to.equal(before);
    expect(states()).to.deep.equal(['ok', 'ok', 'ok']);
  });

  it('does not count a monitor that has stopped watching it, until that starts again', () => {
    site.leave(M(7));
    site.run(10_000);
    expect(notes(5)).to.deep.equal(['Monitor 10.0.0.7:26379 is unreachable: start quorated on that host.']);
    site.restart(M(7), { keepsLinks: true });
    site.run(500);
    expect([5, 6, 7].flatMap(notes)).to.deep.equal([]);
  });

  it('has no master after the loss of the old one, until the servers have elected another', () => {
    site.servers.set(S(5), 'refused');
    site.run(1500);
    expect(states()).to.deep.equal(['no-master', 'no-master', 'no-master']);
    expect(site.rows(6)[0]).to.equal('10.0.0.5 master down (refused)');
    expect(notes(6)[0]).to.include('No server claims to be master.');
    site.servers.set(S(6), 'master').set(S(7), { follows: S(6) });
    site.run(1500);
    for (const n of [5, 6, 7]) {
      expect(site.rows(n)).to.deep.equal([
        '10.0.0.5 replica down (refused)',
        '10.0.0.6 master ok',
        '10.0.0.7 replica ok',
      ]);
    }
    const switches = site.events.filter(({ event }) => event.kind === 'masterChanged');
    expect(switches.map(({ by }) => by)).to.have.members([M(5), M(6), M(7)]);
    for (const { event } of switches) {
      expect(event).to.deep.include({ version: { epoch: 0, version: 2 }, former: S(5), master: S(6) });
    }
    expect(new Set([5, 6, 7].map((n) => site.snapshot(n).sinceUnixMs)).size).to.equal(1);
  });

  it('has a note when two servers claim to be master, and shows the one elected last', () => {
    site.servers
      .set(S(5), 'silent')
      .set(S(6), 'master')
      .set(S(7), { follows: S(6) });
    site.run(3000);
    site.servers.set(S(5), 'master');
    site.run(2000);
    expect(site.rows(7)).to.deep.equal(['10.0.0.5 replica claims master', '10.0.0.6 master ok', '10.0.0.7 replica ok']);
    expect(notes(7)[0]).to.include('10.0.0.5:6379 and 10.0.0.6:6379 claim to be master.');
  });

  it('counts no monitor that has not been heard from recently', () => {
    site.paused.add(M(6)).add(M(7));
    site.run(4000);
    expect(notes(5)).to.deep.equal([
      'Monitor 10.0.0.6:26379 is unreachable: start quorated on that host.',
      'Monitor 10.0.0.7:26379 is unreachable: start quorated on that host.',
    ]);
    site.servers
      .set(S(5), 'refused')
      .set(S(6), 'master')
      .set(S(7), { follows: S(6) });
    site.run(1500);
    expect(site.snapshot(5).master).to.equal(S(6));
    expect(groupStatus(site.snapshot(5))).to.equal('degraded');
  });

  it('is not down for a monitor that was itself suspended', () => {
    site.paused.add(M(5));
    site.run(20_000);
    site.paused.clear();
    site.run(2000);
    expect(site.rows(5)).to.deep.equal(healthy);
    expect(site.events).to.deep.equal([]);
  });

  it('has the same age after the restart of a monitor', () => {
    site.servers
      .set(S(5), { follows: S(7) })
      .set(S(6), { follows: S(7) })
      .set(S(7), 'master');
    site.run(60_000);
    const { sinceUnixMs, version } = site.snapshot(6);
    site.restart(M(5));
    site.run(2000);
    expect(site.snapshot(5)).to.include({ sinceUnixMs, version, master: S(7) });
  });

  it('refuses requests for a change', () => {
    site.feed(M(5), { kind: 'requested', id: '1', change: { kind: 'failover', acceptLossBytes: 0 } });
    expect(site.answers).to.deep.equal([
      { kind: 'answer', id: '1', outcome: { kind: 'onlyWatched', group: 'telemetry' } },
    ]);
  });
});
