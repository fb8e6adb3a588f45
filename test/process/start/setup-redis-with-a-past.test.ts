import { appendFileSync, chmodSync, chownSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { expect } from 'chai';
import type { MasterRequest } from '../../../src/engines/contract/setup.js';
import { redisSetup } from '../../../src/engines/redis/setup/setup.js';
import { whyUnreachable } from '../../../src/platform/endpoint/reachability.js';
import { errorMessage, type AppError } from '../../../src/platform/errors.js';
import { applySteps, undoSteps } from '../../../src/platform/files/steps.js';
import { freshHost } from '../../kit/servers/loopback.js';
import { freshRedis, freshReplica, stopAllRedis, type RedisProcess } from '../../kit/servers/redis-server.js';
import { useTempDirectory } from '../../kit/temp-directory.js';
import { waitFor } from '../../kit/wait-for.js';

const NOBODY = { uid: 65_534, gid: 65_534 };
/** The host does not have it, as before its network is up. */
const ABSENT = '192.0.2.5';

describe('the setup of a Redis server that has a past', () => {
  const at = useTempDirectory();
  afterEach(stopAllRedis);

  const fileOf = ({ dir }: Pick<RedisProcess, 'dir'>) => join(dir, 'redis.conf');
  const hostOf = ({ host }: Pick<RedisProcess, 'host'>) => ({
    address: host,
    directory: at(),
    currentPassword: null,
    isService: false,
    hasVirtualAddress: false,
  });
  const ask = (server: RedisProcess, ...words: string[]) => server.cli('--no-auth-warning', '-a', 'new', ...words);

  async function find(server: Pick<RedisProcess, 'dir'>) {
    const [found] = await redisSetup.find({ configFiles: [fileOf(server)], known: [] });
    return found ?? expect.fail('the server was not found');
  }

  async function plan(server: Pick<RedisProcess, 'dir' | 'host'>, given: Partial<MasterRequest> = {}) {
    return (await find(server)).planMaster({ ...hostOf(server), newPassword: 'new', ...given });
  }

  function included(text: string): string {
    writeFileSync(at('more.conf'), text);
    return `include ${at('mor?.conf')}`;
  }

  it('leaves it able to start, whatever its included files say, and can be undone', async () => {
    const lines = included('user app on >secret ~* +@all\nrequirepass ""\nmasterauth stale\n');
    const server = await freshRedis('protected-mode yes', 'user default on nopass ~* &* +@all', 'masterauth x', lines);
    const state = async () => [
      readFileSync(fileOf(server), 'utf8'),
      await server.cli('CONFIG', 'GET', 'bind', 'proc*'),
    ];
    const before = await state();
    const { steps } = await plan(server, { address: ABSENT });
    await applySteps(steps);
    await ask(server, 'CONFIG', 'SET', 'min-replicas-to-write', '1000000');
    expect(await undoSteps(steps)).to.deep.equal([]);
    expect([await state(), await server.cli('SET', 'key', 'value')]).to.deep.equal([before, 'OK']);
    await applySteps((await plan(server, { address: ABSENT })).steps);
    await server.restart();
    expect([await server.cli('AUTH', 'app', 'secret'), await server.cli('PING')].join()).to.match(/^OK,NOAUTH/);
    expect(await ask(server, 'CONFIG', 'GET', 'bind')).to.equal(`bind\n${server.host} -${ABSENT}`);
    expect(await ask(server, 'CONFIG', 'GET', 'masterauth')).to.equal('masterauth\nnew');
    expect(await ask(server, 'CONFIG', 'GET', 'proc-title-template')).to.include('no CONFIG REWRITE');
    expect((await plan(server, { address: ABSENT })).steps).to.deep.equal([]);
  });

  it('refuses what would not start with the file and line, and touches none of its files', async () => {
    const server = await freshRedis('protected-mode yes', 'logfile own.log', 'pidfile own.pid', included(''));
    await server.save();
    const state = () => readdirSync(server.dir).map((name) => [name, readFileSync(join(server.dir, name), 'latin1')]);
    const before = state();
    for (const [line, problem] of [
      ['requirepass one two-secret', 'wrong number of arguments'],
      ['loadmodule /nowhere/search.so', "Can't load module"],
      ['user app on +nothing', 'nothing'],
      ['include /nowhere.conf', 'does not exist'],
      ['logfile /nowhere/log', 'cannot write'],
      [`bind ${server.host} ${ABSENT}`, null],
      ['cluster-enabled yes', 'Redis Cluster'],
      ['user default on nopass ~* +@all', 'would undo it'],
    ] as const) {
      included(`# A comment.\n${line}\n`);
      const outcome = await plan(server).then(() => 'planned', errorMessage);
      // The address on which it listens now is saved after that line.
      if (problem === null) expect(outcome).to.equal('planned');
      else
        expect(outcome, line)
          .to.include(`${at('more.conf')}:2: `)
          .and.include(problem)
          .and.not.include('secret');
    }
    expect(state()).to.deep.equal(before);
  });

  it("rehearses as the server's user, and finds the server by its process", async () => {
    const server = { dir: at('server'), host: freshHost() };
    chmodSync(at(), 0o755);
    mkdirSync(server.dir);
    writeFileSync(fileOf(server), `bind ${server.host}\nport 6390\nrequirepass own\n${included('hz 10\n')}\n`);
    chownSync(server.dir, NOBODY.uid, NOBODY.gid);
    const child = spawn('redis-server', [fileOf(server)], { cwd: server.dir, stdio: 'ignore', ...NOBODY });
    try {
      await waitFor('the server', async () => (await whyUnreachable({ host: server.host, port: 6390 })) === null);
      const found = (await redisSetup.find({ configFiles: [], known: [] })).find(({ port }) => port === 6390);
      const planned = () => found?.planMaster({ ...hostOf(server), newPassword: 'new' });
      expect((await planned())?.password).to.equal('own');
      chmodSync(at('more.conf'), 0o600);
      expect(await planned()?.catch(errorMessage)).to.include(`its user cannot read ${at('more.conf')}`);
    } finally {
      child.kill('SIGKILL');
    }
  });

  it("rehearses with the server's view of the file systems", async () => {
    const server = { dir: at('server'), host: freshHost() };
    for (const directory of [server.dir, at('logs')]) mkdirSync(directory);
    writeFileSync(fileOf(server), `bind ${server.host}\nport 6391\n${included('')}\n`);
    const script = `mount --bind -o ro ${at('logs')} ${at('logs')} && exec redis-server ${fileOf(server)}`;
    const child = spawn('unshare', ['--mount', 'sh', '-c', script], { cwd: server.dir, stdio: 'ignore' });
    try {
      await waitFor('the server', async () => (await whyUnreachable({ host: server.host, port: 6391 })) === null);
      await plan(server);
      included(`logfile ${at('logs/redis.log')}\n`);
      expect(await plan(server).catch(errorMessage)).to.include(`its user cannot write ${at('logs/redis.log')}`);
    } finally {
      child.kill('SIGKILL');
    }
  });

  it('names the users without a password that it would expose, and only then', async () => {
    const server = await freshRedis(
      'protected-mode yes',
      included('user metrics on nopass +info\nuser idle off nopass'),
    );
    const exposed = [`the user metrics of Redis on port 6379 needs no password (${at('more.conf')}:1)`];
    expect((await plan(server)).exposed).to.deep.equal([]);
    expect((await plan(server, { address: ABSENT })).exposed).to.deep.equal(exposed);
    const wide = await plan(server, { hasVirtualAddress: true });
    expect([wide.exposed, wide.steps.at(-1)?.text.includes('bind *')]).to.deep.equal([exposed, true]);
  });

  it('names its replicas, and lets them reconnect', async () => {
    const master = await freshRedis();
    const replica = await freshReplica(master);
    await master.cli('SET', 'key', 'before');
    await replica.waitForValue('key', 'before');
    const { steps, checks, exposed } = await plan(master, { address: ABSENT });
    expect([checks?.join().includes(replica.id), exposed?.join().includes('user default')]).to.eql([true, true]);
    await applySteps(steps);
    await master.cli('CLIENT', 'KILL', 'TYPE', 'replica');
    await master.cli('SET', 'key', 'after');
    await replica.waitForValue('key', 'after');
  });

  it('uses a command under the name that the file gives it, and names the line that disables one', async () => {
    const { groupKeys } = await plan(await freshRedis('rename-command CONFIG b840fc02', 'rename-command KEYS ""'));
    expect(groupKeys).to.deep.equal({ renamed_commands: ['CONFIG=b840fc02'] });
    const server = await freshRedis(included('rename-command config ""'));
    expect(await plan(server).catch((error: AppError) => error.hint)).to.include(`${at('more.conf')}:1`);
  });

  it('refuses an append-only file until it is written, and copies an ACL file that gets the password', async () => {
    writeFileSync(at('users.acl'), '');
    const server = await freshRedis('protected-mode yes', `aclfile ${at('users.acl')}`);
    appendFileSync(fileOf(server), 'appendonly yes\n');
    expect(await plan(server).catch(errorMessage)).to.match(/\.conf:\d+: .* does not write its append-only file/);
    await ask(server, 'CONFIG', 'SET', 'appendonly', 'yes');
    expect((await plan(server)).steps.map(({ text }) => text).join()).to.match(/copy \S+users\.acl to /);
  });

  it('refuses a server that a Sentinel supervises, on whichever port', async () => {
    const server = await freshRedis();
    writeFileSync(at('sentinel.conf'), `bind ${server.host}\nport 5000\nsentinel monitor shop ${server.host} 6379 1\n`);
    const child = spawn('redis-server', [at('sentinel.conf'), '--sentinel'], { cwd: at(), stdio: 'ignore' });
    try {
      await waitFor('the Sentinel', async () => /name=sentinel-\w+-cmd/.test(await server.cli('CLIENT', 'LIST')));
      expect(await plan(server).catch(errorMessage)).to.include('is supervised by a Sentinel');
    } finally {
      child.kill('SIGKILL');
    }
  });

  it('refuses a file that another server includes', async () => {
    const server = await freshRedis();
    writeFileSync(join(server.dir, 'jobs.conf'), `# Another instance.\ninclude ${fileOf(server)}\nport 6380\n`);
    expect(await plan(server).catch(errorMessage)).to.include(`${join(server.dir, 'jobs.conf')}:2: another server`);
  });

  it('does not let an empty server erase the replicas that its host had before @long', async () => {
    const [master, address] = [await freshRedis('requirepass new'), freshHost()];
    const replica = await freshRedis('masterauth new');
    await replica.cli('SET', 'key', 'only copy');
    await replica.cli('REPLICAOF', address, '6379');
    const state = () =>
      ask(master, 'CONFIG', 'GET', 'bind').then((bind) => [bind, readFileSync(fileOf(master), 'utf8')]);
    const before = await state();
    const { steps } = await plan(master, { address });
    expect(await applySteps(steps).catch(errorMessage)).to.match(/would replace the data of .*, which follows it/);
    expect([await state(), await replica.cli('GET', 'key')]).to.deep.equal([before, 'only copy']);
    expect(await ask(master, 'INFO', 'replication')).to.include('connected_slaves:0');
  });

  it('takes a replica for a copy of the master only if it has the same history', async () => {
    const master = await freshRedis('requirepass new');
    const server = await freshRedis('masterauth former');
    await server.cli('SET', 'key', 'only copy');
    await server.cli('REPLICAOF', master.host, '6379');
    const group = { engineKeys: {}, servers: [master.id], auth: { user: null, password: 'new' }, tls: null };
    const request = { ...hostOf(server), group, description: null, replacesData: false };
    expect(await (await find(server)).planReplica(request).catch(errorMessage)).to.include('has 1 key, which');
  });

  it('tells a joining host what its server lacks', async () => {
    const master = await freshRedis('requirepass new', 'user app on >secret ~* +@all', 'databases 32');
    const server = await freshRedis();
    const group = { engineKeys: {}, servers: [master.id], auth: { user: null, password: 'new' }, tls: null };
    const request = { ...hostOf(server), group, description: null, replacesData: false };
    const checks = async () => (await (await find(server)).planReplica(request)).checks;
    expect((await checks())?.join('\n')).to.match(/^Check: .*not promotable.*user app.*\nCheck: .*databases 32.*$/);
    appendFileSync(fileOf(server), 'user app on >secret ~* +@all\ndatabases 32\n');
    await server.restart();
    expect(await checks()).to.deep.equal([]);
  });
});
