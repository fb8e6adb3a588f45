import { expect } from 'chai';
import { Fleet, HOSTS, explainFailures } from '../../kit/fleet/fleet.js';
import { startWebMembers } from '../../kit/fleet/web-members.js';
import { startRedis, stopAllRedis } from '../../kit/servers/redis-server.js';
import { suggestedCommands } from '../../kit/suggested-commands.js';
import { waitFor } from '../../kit/wait-for.js';

describe('a cluster of two led groups and a watched one', () => {
  let fleet: Fleet;

  before(async () => {
    fleet = new Fleet();
    const master = await startRedis({ host: fleet.address(1), port: 6379 });
    for (const n of [2, 3]) await startRedis({ host: fleet.address(n), port: 6379, replicaOf: master });
    // The servers of billing all start as masters, so an operator has to choose one.
    await Promise.all(fleet.addresses.map((host) => startRedis({ host, port: 6380 })));
    await startWebMembers(fleet, 8080);
    const at = (port: number) => ({ servers: fleet.addresses.map((host) => `${host}:${port}`), down_after: '2s' });
    await fleet.startMonitors([
      { name: 'telemetry', ...at(6379) },
      { name: 'billing', ...at(6380) },
      { name: 'web', engine: 'http', ...at(8080) },
    ]);
    for (const group of ['telemetry', 'web']) await fleet.settle(group);
  });
  explainFailures(() => fleet);
  after(async () => {
    await fleet.close();
    await stopAllRedis();
  });

  /** Waits for a line of `ts show server`, and runs its first command as printed. */
  async function followNote(pattern: RegExp): Promise<void> {
    let note = '';
    await waitFor(`a note with ${pattern}`, async () => {
      [note = ''] = pattern.exec((await fleet.ts(3, 'show', 'server')).said) ?? [];
      return note !== '';
    });
    const [words = []] = suggestedCommands(note);
    await waitFor(`the success of ts ${words.join(' ')}`, async () => Boolean(await fleet.order(3, ...words)));
  }

  it('gets its missing master from the command in the note', async () => {
    await followNote(/all claim to be master.*/);
    expect(await fleet.settle('billing')).to.equal(1);
  });

  it('is checked as a whole', async () => {
    const { monitors, results } = JSON.parse((await fleet.ts(2, 'check', 'cluster', '--json')).said);
    const checked = (monitors as { check: { group: string } }[]).map(({ check }) => check.group);
    expect(checked).to.deep.equal(HOSTS.flatMap(() => ['telemetry', 'billing', 'web']));
    expect(results).to.deep.include({ result: 'pass', hosts: fleet.addresses, text: 'reaches every server', hint: '' });
    expect(await fleet.order(2, 'lost', 'list')).to.equal('No diverged writes are saved.\n');
  });

  it('is described by its current members once a host has left a group', async () => {
    const serversOf = async (): Promise<number | undefined> =>
      (await fleet.order(1, 'print', 'haproxy', '--group', 'telemetry')).match(/^ +server /gm)?.length;
    expect(await serversOf()).to.equal(6);
    await fleet.order(1, 'remove', 'host', fleet.address(3), '--group', 'telemetry', '--force');
    await waitFor('two listeners with two servers each', async () => (await serversOf()) === 4);
    const { said } = await fleet.ts(1, 'check', 'access', fleet.address(3), '--group', 'telemetry');
    expect(said).to.include('routes to a server that is not in this group');
  });
});
