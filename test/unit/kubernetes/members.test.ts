import { expect } from 'chai';
import { healthyReport, type Change, type GroupSnapshot, type ProbeResult } from '../../../sentinel/index.js';
import { reconcileMembers, type MembersOptions } from '../../../src/kubernetes/members.js';
import { groupOf, monitorOf, serverOf, settingsOf } from './pod-bed.js';

/** The requests of one step, and then its error. `data` says for each server whether it has keys; null if it is silent. */
async function stepOf(group: GroupSnapshot, { replicas = 3, data = [] as readonly (boolean | null)[] }) {
  const results: (Change | string)[] = [];
  const reports = data.map((hasData, ordinal) => {
    const report = hasData === null ? { kind: 'silent' } : { ...healthyReport(serverOf(ordinal), null), hasData };
    return [serverOf(ordinal), report as ProbeResult] as const;
  });
  const options = {
    settings: settingsOf(0),
    snapshot: () => group,
    probe: () => Promise.resolve(new Map(reports)),
    request: (change: Change) => Promise.resolve({ isDone: results.push(change) > 0 }),
    api: { get: () => Promise.resolve({ spec: { replicas }, status: { podIP: '10.0.0.9' } }) },
    supervisor: { cluster: { hosts: () => group.monitors } },
  };
  await reconcileMembers(options as unknown as MembersOptions).catch((error: unknown) => results.push(String(error)));
  return results;
}

describe('the members of a StatefulSet', () => {
  const unformed = { ...groupOf({}), phase: 'unsettled' } as const;

  it('have the only server with data as their first master', async () => {
    expect(await stepOf(unformed, { data: [false, false, true] })).to.deep.equal([
      { kind: 'order', order: [2, 0, 1].map(serverOf) },
    ]);
  });

  it('get no first master while several servers have data, or one might', async () => {
    for (const third of [true, null]) expect(await stepOf(unformed, { data: [true, false, third] })).to.deep.equal([]);
  });

  it('get no first master while a monitor is missing, which may know of one', async () => {
    const monitors = unformed.monitors.map((each, ordinal) => ({ ...each, isLive: ordinal < 2 }));
    expect(await stepOf({ ...unformed, monitors }, { data: [false, false, false] })).to.deep.equal([]);
  });

  it("are changed one at a time, and only by the master's monitor", async () => {
    expect(await stepOf(groupOf({ size: 5 }), {})).to.deep.equal([
      { kind: 'remove', monitor: monitorOf(4), server: serverOf(4) },
    ]);
    expect(await stepOf(groupOf({ size: 5, master: 1 }), {})).to.deep.equal([]);
  });

  it('stay when it is scaled below three', async () => {
    expect((await stepOf(groupOf({ size: 5 }), { replicas: 2 }))[0]).to.include('--replicas 3');
  });

  it('must all return if the group has no majority without those that were scaled away', async () => {
    const group = { ...groupOf({ size: 7, master: 4 }), hasQuorum: false };
    expect((await stepOf(group, { replicas: 3 }))[0]).to.include('--replicas 7');
    expect(await stepOf(group, { replicas: 7 })).to.deep.equal([]);
  });

  it('stay while only one of the remaining pods has the data', async () => {
    const group = groupOf({ size: 5 });
    const servers = group.servers.map((each, ordinal) =>
      [1, 2].includes(ordinal) ? { ...each, status: { kind: 'unknown' } as const } : each,
    );
    expect((await stepOf({ ...group, servers }, {}))[0]).to.include('cache-4 stays a member');
  });
});
