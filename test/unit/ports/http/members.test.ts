import { expect } from 'chai';
import { monitorId, serverId } from '../../../../sentinel/index.js';
import { sampleSnapshot } from '../../../kit/monitor/sample-snapshot.js';
import { ask } from '../../../kit/monitor/http-bed.js';
import { errorOf, useHttpBed } from './use-http-bed.js';

const ADD = '/api/v1/groups/telemetry/members/add';
const REMOVE = '/api/v1/groups/telemetry/members/remove';
const M8 = monitorId('10.0.0.8:26379');
const S8 = serverId('10.0.0.8:6379');

describe('members over HTTP', () => {
  const bed = useHttpBed();

  const added = { kind: 'add', monitor: M8, server: S8, before: null };
  const removed = { kind: 'remove', monitor: '10.0.0.7:26379', server: '10.0.0.7:6379' };
  const asked: readonly [string, string, object, object][] = [
    ['a new host', ADD, { host: '10.0.0.8' }, added],
    ['a new host with its own port', ADD, { host: '10.0.0.8:7000' }, { ...added, server: '10.0.0.8:7000' }],
    ['a new host before another', ADD, { host: '10.0.0.8', before: '10.0.0.6' }, { ...added, before: '10.0.0.6:6379' }],
    ['a new arbiter', ADD, { arbiter: '10.0.0.8' }, { ...added, server: null }],
    ['the removal of a host', REMOVE, { host: '10.0.0.7' }, removed],
    ['the removal of an unknown host', REMOVE, { host: '10.0.0.8' }, { kind: 'remove', monitor: M8, server: null }],
  ];
  for (const [what, path, body, change] of asked) {
    it(`requests ${what}`, async () => {
      bed.supervisor.answer = { isDone: true, text: 'done' };
      const { status, json } = await ask(bed, path, { method: 'POST', body });
      expect([status, json]).to.deep.equal([200, { done: true, text: 'done' }]);
      expect(bed.supervisor.requests).to.deep.equal([{ group: 'telemetry', change }]);
    });
  }

  it('recognize a host that was already removed', async () => {
    bed.supervisor.snapshots = [sampleSnapshot({ former: [{ monitor: M8, server: S8, atUnixMs: 0 }] })];
    await ask(bed, REMOVE, { method: 'POST', body: { host: '10.0.0.8' } });
    expect(bed.supervisor.requests[0]?.change).to.deep.equal({ kind: 'remove', monitor: M8, server: S8 });
  });

  for (const [where, namespace, advice] of [
    ['on a host', undefined, '--force'],
    ['in a pod', 'default', 'helm upgrade'],
  ] as const) {
    it(`refuse a removal that would end a guarantee, with advice that works ${where}`, async () => {
      Object.assign(bed.supervisor, { namespace });
      bed.supervisor.cluster.departureRisks = () => ['this ends a guarantee'];
      expect(errorOf(await ask(bed, REMOVE, { method: 'POST', body: { host: '10.0.0.7' } })).hint).to.include(advice);
      expect(bed.supervisor.requests).to.deep.equal([]);
    });
  }

  const mistakes: readonly [string, string, unknown, string][] = [
    ['no host', ADD, {}, 'E_USAGE'],
    ['a host and an arbiter', ADD, { host: '10.0.0.8', arbiter: '10.0.0.9' }, 'E_USAGE'],
    ['an invalid host name', ADD, { host: 'ts/04' }, 'E_HOST_NAME'],
    ['a number', ADD, { host: 8 }, 'E_USAGE'],
    ['an unknown field', ADD, { host: '10.0.0.8', force: 'yes' }, 'E_USAGE'],
    ['no host to remove', REMOVE, {}, 'E_USAGE'],
  ];
  for (const [what, path, body, code] of mistakes) {
    it(`request nothing if the body names ${what}`, async () => {
      expect(errorOf(await ask(bed, path, { method: 'POST', body }))).to.include({ status: 400, code });
      expect(bed.supervisor.requests).to.deep.equal([]);
    });
  }

  it('require the port if the servers have different ports', async () => {
    const order = ['10.0.0.5:6379', '10.0.0.6:6380'].map(serverId);
    bed.supervisor.snapshots = [sampleSnapshot({ order })];
    expect((await ask(bed, ADD, { method: 'POST', body: { host: '10.0.0.8' } })).text).to.include('HOST:PORT');
  });
});
