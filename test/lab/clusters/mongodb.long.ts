import { expect } from 'chai';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { MongoClient } from 'mongodb';
import { serverId } from '../../../sentinel/index.js';
import { mongodbDefaults } from '../../../src/engines/mongodb/keys.js';
import { requireEmptyNewcomer } from '../../../src/engines/mongodb/newcomer.js';
import { systemTimers as timers } from '../../../src/platform/timers.js';
import { Fleet } from '../../kit/fleet/fleet.js';
import { askMongo } from '../../kit/fleet/mongo-set.js';
import { requireMongod } from '../../kit/servers/conda-forge.js';
import { requireMongosh } from '../../kit/servers/mongosh.js';
import { awaitAdvised } from '../../kit/suggested-commands.js';

describe('a real MongoDB server that is to join a replica set', function () {
  this.timeout(300_000);
  let fleet: Fleet;
  let mongod: string;
  let mongosh: string;
  const key = (name: string) => join(fleet.dir, name);
  before(async function () {
    mongod = await requireMongod(this);
    mongosh = await requireMongosh(this);
    fleet = new Fleet();
    const keys = { key: 'thekey\noftheset\n', list: '- thekeyoftheset\n- thenextkey\n', wrong: 'anotherkey' };
    for (const [name, text] of Object.entries(keys)) writeFileSync(key(name), text, { mode: 0o600 });
  });
  after(() => fleet?.close());

  const start = async (n: number, ...args: readonly string[]) => {
    mkdirSync(join(fleet.home(n), 'data'), { recursive: true });
    const own = ['--bind_ip', fleet.address(n), '--dbpath', 'data', '--nounixsocket'];
    const quick = '--setParameter=shutdownTimeoutMillisForSignaledShutdown=0';
    const handle = await fleet.start(n, 'mongod', [mongod, ...own, quick, ...args]);
    await askMongo(fleet.address(n), { hello: 1 });
    return handle;
  };
  const verdict = (n: number, { file = 'key', from = n, set = 'rs0' } = {}) => {
    const settings = { ...mongodbDefaults(), key_file: key(file) };
    const access = { auth: null, tls: null, settings, timers, clientName: 'test', address: fleet.address(from) };
    return requireEmptyNewcomer(access, serverId(`${fleet.address(n)}:27017`), set).then(() => 'accepted', String);
  };

  it('is refused if it has data, with or without access control', async () => {
    let server = await start(1);
    const client = new MongoClient(`mongodb://${fleet.address(1)}`);
    await client.db('shop').collection('orders').insertOne({});
    await client.close();
    expect(await verdict(1)).to.include('is a standalone server');
    for (const args of [[], ['--keyFile', key('key')]]) {
      await server.stop(60_000);
      server = await start(1, '--replSet', 'rs0', ...args);
      expect(await verdict(1)).to.include('has data, which joining would erase');
    }
  });

  it('is accepted only if the monitor on its host finds it empty, and started for this set', async () => {
    await start(2, '--replSet', 'rs0', '--keyFile', key('key'));
    for (const options of [{ file: 'missing' }, { file: 'wrong' }, { from: 1 }])
      expect(await verdict(2, options)).to.include('may have data');
    expect(await verdict(2, { set: 'other' })).to.include('waits for the replica set rs0');
    for (const file of ['key', 'list']) expect(await verdict(2, { file })).to.equal('accepted');
  });

  it('forms a replica set by the advice for the shell', async () => {
    await fleet.close();
    fleet = new Fleet();
    for (const n of [1, 2]) await start(n, '--replSet', 'rs0');
    await fleet.startAlone([{ name: 'documents', engine: 'mongodb', servers: fleet.addresses.slice(0, 2) }]);
    const table = async () => (await fleet.ts(1, 'show', 'server')).said;
    const shell = async (script: string): Promise<string> => {
      const words = ['--quiet', '--host', fleet.address(1), '--eval', script];
      const { code, said } = await fleet.exec(1, ['env', `HOME=${fleet.home(1)}`, mongosh, ...words]);
      expect(code, said).to.equal(0);
      return said;
    };
    await shell(await awaitAdvised('rs.initiate', table));
    expect(await shell(await awaitAdvised('rs.conf', table))).to.include(fleet.address(1));
    await shell((await awaitAdvised('rs.add', table)).replace('()', `('${fleet.address(2)}')`));
    await fleet.settle('documents', 60_000);
    await askMongo(fleet.address(1), { fsync: 1, lock: true });
    await shell(await awaitAdvised('db.fsyncUnlock', table));
    await fleet.settle('documents', 60_000);
  });
});
