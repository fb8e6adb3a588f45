import { expect } from 'chai';
import fc from 'fast-check';
import { completed, mergeFile, wasApplied, withAdditions } from '../../../../src/config/cluster/applied-files.js';
import { differenceText, keptText, withValue } from '../../../../src/config/cluster/changes.js';
import {
  decodeRevision,
  encodeRevision,
  nextRevision,
  revisionOfFile,
} from '../../../../src/config/cluster/revision.js';
import { valueAt } from '../../../../src/config/file/path.js';

const AUTHOR = { at: '', by: 'ann', reason: '' };
const SERVERS = ['10.0.0.5:6379', '10.0.0.6:6379'];
const CHAT = { name: 'chat', type: 'webhook' };

/** A cluster with the group `main`, which a file with these keys has founded. */
class Cluster {
  revision = revisionOfFile({});
  kept: readonly string[] = [];

  constructor(keys: object = {}) {
    this.apply({ groups: [{ name: 'main', servers: SERVERS, ...keys }] });
  }

  /** Returns the changes. */
  apply(data: object, { name = 'cluster.yaml', isPruning = false } = {}): readonly string[] {
    const { document, origins } = this.revision;
    const { kept, ...next } = mergeFile(document, origins, { name, isPruning, document: completed(data, document) });
    this.kept = kept.map(keptText);
    return this.#store(next);
  }

  applyKeys(keys: object, options?: Parameters<Cluster['apply']>[1]): readonly string[] {
    return this.apply({ groups: [{ name: 'main', ...keys }] }, options);
  }

  set(key: string, value: unknown): void {
    const path = key.startsWith('notifications')
      ? key.split('.')
      : ['groups', 'main', ...key.split('.').filter(Boolean)];
    this.#store({ document: withValue(this.revision.document, path, value) });
  }

  get(key: string): unknown {
    return valueAt(this.revision.document.groups[0], key.split('.'));
  }

  #store(next: Parameters<typeof nextRevision>[1]): readonly string[] {
    this.revision = decodeRevision(encodeRevision(nextRevision(this.revision, next, AUTHOR))) ?? this.revision;
    return this.revision.history.at(-1)?.changes.map(differenceText) ?? [];
  }
}

describe('a file that is applied', () => {
  it('adds what it says, and keeps what commands have set', () => {
    const cluster = new Cluster({ down_after: '5s' });
    cluster.set('backup.interval', '1d');
    cluster.set('down_after', '8s');
    expect(cluster.applyKeys({ down_after: '5s', lease: '4s' })).to.deep.equal(['+ groups.main.lease: 4s']);
    expect(cluster.kept).to.deep.equal([
      'groups.main.down_after stays 8s, as a command has left it, although the file says 5s. To take that value, run: ts config set groups.main.down_after 5s',
    ]);
  });

  it('withdraws what an earlier version said, unless another file says it too', () => {
    const cluster = new Cluster({ down_after: '5s', lease: '4s', backup: { keep: 9 } });
    cluster.applyKeys({ lease: '4s' }, { name: 'other.yaml' });
    expect(cluster.applyKeys({})).to.deep.equal(['- groups.main.down_after: 5s', '- groups.main.backup.keep: 9']);
    expect(cluster.applyKeys({}, { name: 'other.yaml' })).to.deep.equal(['- groups.main.lease: 4s']);
  });

  it('decides a key again once it has the value that a command has set', () => {
    const cluster = new Cluster();
    cluster.set('lease', '4s');
    expect([cluster.applyKeys({ lease: '4s' }), cluster.kept]).to.deep.equal([[], []]);
    expect(cluster.applyKeys({ lease: '3s' })).to.deep.equal(['~ groups.main.lease: 4s -> 3s']);
  });

  it('does not bring back a key, a receiver or a group that a command has removed', () => {
    const file = { groups: [{ name: 'main', servers: SERVERS, lease: '4s' }], notifications: [CHAT] };
    const cluster = new Cluster();
    cluster.apply(file);
    for (const key of ['lease', 'notifications.chat', '']) {
      cluster.set(key, undefined);
      for (const name of ['cluster.yaml', 'new.yaml']) expect(cluster.apply(file, { name })).to.deep.equal([]);
    }
    expect(cluster.kept.join()).to.include('ts add group main').and.include('ts add receiver chat');
  });

  it('removes a receiver that it has added, but neither one that it has only mentioned, nor a group', () => {
    const cluster = new Cluster();
    cluster.set('notifications.pager', { ...CHAT, name: 'pager' });
    cluster.apply({ groups: [{ name: 'main' }], notifications: [CHAT, { name: 'pager', events: ['request'] }] });
    expect(cluster.apply({})).to.deep.equal([
      '- notifications.pager.events: [request]',
      '- notifications.chat: { name: chat, type: webhook }',
    ]);
    expect(cluster.kept.join()).to.include('ts remove group main');
  });

  it('decides the keys of an entry that a command has added from it', () => {
    const cluster = new Cluster();
    const fileWith = (event: string) => ({ groups: [], notifications: [{ ...CHAT, events: [event] }] });
    cluster.set('notifications.chat', fileWith('request').notifications[0]);
    const { origins, history } = cluster.revision;
    const file = { name: 'other.yaml', document: fileWith('request') };
    cluster.revision = { ...cluster.revision, origins: withAdditions(origins, history.at(-1)?.changes ?? [], file) };
    expect(cluster.apply(fileWith('server-up'), file)).to.have.length(1);
  });

  it('changes no member of a led group', () => {
    const cluster = new Cluster();
    expect([cluster.applyKeys({ servers: SERVERS.toReversed() }), cluster.kept]).to.deep.equal([[], []]);
    expect(cluster.applyKeys({ servers: ['10.0.0.9'] }, { isPruning: true })).to.deep.equal([]);
    expect(cluster.kept.join()).to.include('ts add host');
  });

  it('withdraws nothing from standard input, but can change its own values', () => {
    const cluster = new Cluster();
    for (const keys of [{ lease: '4s' }, { down_after: '6s' }, { lease: '3s' }]) cluster.applyKeys(keys, { name: '' });
    expect([cluster.get('lease'), cluster.get('down_after')]).to.deep.equal(['3s', '6s']);
  });

  it('replaces everything with --prune', () => {
    const cluster = new Cluster({ lease: '4s' });
    cluster.set('lease', '3s');
    cluster.set('quorum', 2);
    cluster.set('notifications.chat', CHAT);
    expect(cluster.applyKeys({ lease: '4s' }, { isPruning: true })).to.have.length(3);
  });

  it('is recognized in each of its versions, whatever servers it lists', () => {
    const cluster = new Cluster({ lease: '4s' });
    cluster.applyKeys({ lease: '3s' });
    const isKnown = (lease: string) =>
      wasApplied(cluster.revision.origins, {
        name: 'cluster.yaml',
        isPruning: false,
        document: { groups: [{ name: 'main', servers: ['10.0.0.9'], lease }] },
      });
    expect(['4s', '3s', '2s'].map(isKnown)).to.deep.equal([true, true, false]);
  });

  it('never undoes a command, touches no key that it has never said, and changes nothing a second time', () => {
    const KEYS = ['lease', 'down_after', 'quorum'];
    const value = fc.option(fc.integer({ min: 1, max: 3 }), { nil: undefined, freq: 3 });
    const command = fc.record({ key: fc.constantFrom(...KEYS), value });
    const file = fc.record({ name: fc.constantFrom('a.yaml', 'b.yaml', ''), values: fc.tuple(value, value, value) });
    const check = (steps: readonly (ValueOf<typeof command> | ValueOf<typeof file>)[]) => {
      const cluster = new Cluster();
      const [commanded, said] = [new Set<string>(), new Set<string>()];
      for (const step of steps) {
        if ('key' in step) {
          if (cluster.get(step.key) !== step.value) commanded.add(step.key);
          cluster.set(step.key, step.value);
          continue;
        }
        const listed = KEYS.flatMap((key, index) =>
          step.values[index] === undefined ? [] : [[key, step.values[index]] as const],
        );
        for (const [key] of listed) said.add(`${step.name} ${key}`);
        const protectedKeys = KEYS.filter((key) => commanded.has(key) || !said.has(`${step.name} ${key}`));
        const before = protectedKeys.map((key) => cluster.get(key));
        cluster.applyKeys(Object.fromEntries(listed), step);
        expect(protectedKeys.map((key) => cluster.get(key))).to.deep.equal(before);
        for (const [key, wanted] of listed) {
          if (cluster.get(key) === wanted) commanded.delete(key);
          else expect(cluster.kept.join()).to.include(key);
        }
        const { origins } = cluster.revision;
        expect([cluster.applyKeys(Object.fromEntries(listed), step), cluster.revision.origins]).to.deep.equal([
          [],
          origins,
        ]);
      }
    };
    fc.assert(fc.property(fc.array(fc.oneof(command, file), { maxLength: 12 }), check), { numRuns: 300 });
  });
});

type ValueOf<Arbitrary> = Arbitrary extends fc.Arbitrary<infer Value> ? Value : never;
