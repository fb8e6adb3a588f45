import { readFile } from 'node:fs/promises';
import { expect } from 'chai';
import type { RedisAuth } from '../../../../../src/engines/redis/connection/greeting.js';
import { answered, done, notDone } from '../../../../kit/contract/engine-contract.js';
import { freshHost } from '../../../../kit/servers/loopback.js';
import { startRedis, freshRedis, type RedisProcess } from '../../../../kit/servers/redis-server.js';
import { runCommand } from '../../../../kit/run-command.js';
import { attach, TIMEOUT_MS, PROMOTE } from '../../../../kit/servers/redis-engine.js';
import { waitUntilLinked, closeAll } from '../redis-bed.js';

const PASSWORD = 'pass-word';
const NOBODY: RedisAuth = { user: null, password: null };
const DEFAULT_USER: RedisAuth = { user: null, password: PASSWORD };
const ACL_USER: RedisAuth = { user: 'quorate', password: PASSWORD };
const ORDER = { keepsClients: false, timeoutMs: TIMEOUT_MS };

describe('access to Redis', () => {
  afterEach(closeAll);

  const startLocked = (args: readonly string[] = []): Promise<RedisProcess> => {
    return startRedis({
      host: freshHost(),
      port: 6379,
      args: [`requirepass ${PASSWORD}`, ...args],
      cliArgs: ['-a', PASSWORD, '--no-auth-warning'],
    });
  };

  it('needs the password', async () => {
    const { id } = await startLocked();
    answered(await attach(id, { auth: DEFAULT_USER }).probe(TIMEOUT_MS));
    for (const auth of [NOBODY, { user: null, password: 'other' }, { user: 'unknown', password: PASSWORD }]) {
      const result = await attach(id, { auth }).probe(TIMEOUT_MS);
      expect(result, JSON.stringify(auth)).to.deep.include({ kind: 'faulty', fault: 'wrong-password' });
      expect(result).to.have.property('detail').that.includes('groups[].auth in quorate.yaml');
    }
  });

  it('works again after the password was corrected', async () => {
    const server = await startLocked();
    const quorate = attach(server.id, { auth: { user: null, password: 'new' } });
    expect((await quorate.probe(TIMEOUT_MS)).kind).to.equal('faulty');
    await server.cli('CONFIG', 'SET', 'requirepass', 'new');
    answered(await quorate.probe(TIMEOUT_MS));
  });

  it('works with a password on a server that needs none', async () => {
    const { id } = await freshRedis();
    answered(await attach(id, { auth: DEFAULT_USER }).probe(TIMEOUT_MS));
  });

  it('does not change a replication password that the operator has set', async () => {
    const first = await startLocked(['masterauth of-the-operator']);
    done(await attach(first.id, { auth: DEFAULT_USER }).follow((await startLocked()).id, ORDER));
    expect(await first.cli('CONFIG', 'GET', 'masterauth')).to.equal('masterauth\nof-the-operator');
  });

  it('logs in with a changed password, and passes it on for replication once the server accepts it', async () => {
    const [first, second, third] = [await startLocked(), await startLocked(), await startLocked()];
    const auth = { user: null, password: PASSWORD };
    const former = attach(first.id, { auth });
    done(await former.follow(second.id, ORDER));
    auth.password = 'new';
    done(await former.follow(third.id, ORDER));
    expect(await first.cli('CONFIG', 'GET', 'masterauth')).to.equal(`masterauth\n${PASSWORD}`);
    await second.cli('CONFIG', 'SET', 'requirepass', 'new');
    await first.cli('CONFIG', 'SET', 'requirepass', 'new');
    await runCommand('redis-cli', ['-h', first.host, '-a', 'new', 'CLIENT', 'KILL', 'TYPE', 'normal']);
    done(await former.follow(second.id, ORDER));
    await waitUntilLinked(former);
  });

  describe('as the documented ACL user', () => {
    let rules: string;

    before(async () => {
      rules = await documentedRules();
    });

    const startWithUser = (without?: string): Promise<RedisProcess> => {
      const permitted = rules.split(' ').filter((rule) => rule !== without);
      return startLocked([`user quorate ${permitted.join(' ')}`]);
    };

    it('can do everything', async () => {
      const [first, second] = [await startWithUser(), await startWithUser()];
      const [one, two] = [attach(first.id, { auth: ACL_USER }), attach(second.id, { auth: ACL_USER })];
      done(await two.follow(first.id, ORDER));
      await waitUntilLinked(two);
      done(await one.hold(TIMEOUT_MS, TIMEOUT_MS));
      done(await one.follow(second.id, { ...ORDER, keepsClients: true }));
      done(await two.promote(PROMOTE));
      done(await two.unfence({ timeoutMs: TIMEOUT_MS }));
      done(await one.resume({ disconnectsClients: true, timeoutMs: TIMEOUT_MS }));
      await waitUntilLinked(one);
      done(await two.fence({ timeoutMs: TIMEOUT_MS }));
      done(await two.dismiss(TIMEOUT_MS));
      done(await two.unfence({ timeoutMs: TIMEOUT_MS }));
      done(await one.promote(PROMOTE));
      expect(answered(await one.probe(TIMEOUT_MS)).isFenced).to.equal(true);
      done(await one.follow(second.id, ORDER));
      expect(await first.cli('ACL', 'LOG')).to.equal('');
      expect(await second.cli('ACL', 'LOG')).to.equal('');
      expect(await readFile(`${first.dir}/redis.conf`, 'utf8')).to.include(`replicaof ${second.host} ${second.port}`);
    });

    it('cannot read or write data', async () => {
      const server = await startWithUser();
      expect(await server.cli('--user', 'quorate', '--pass', PASSWORD, 'SET', 'key', 'value')).to.include('NOPERM');
    });

    for (const command of ['+ping', '+info']) {
      it(`is reported as missing a permission without ${command}`, async () => {
        const { id } = await startWithUser(command);
        const result = await attach(id, { auth: ACL_USER }).probe(TIMEOUT_MS);
        expect(result).to.deep.include({ kind: 'faulty', fault: 'no-permission' });
        expect('detail' in result && result.detail).to.include(command.slice(1).toUpperCase());
      });
    }

    for (const rule of ['+config|get', '+config|set']) {
      it(`can neither fence nor promote without ${rule}`, async () => {
        const server = await startWithUser(rule);
        const quorate = attach(server.id, { auth: ACL_USER });
        const command = rule.slice(1).replace('|', ' ').toUpperCase();
        expect(notDone(await quorate.fence({ timeoutMs: TIMEOUT_MS }))).to.include(`${command} with "NOPERM`);
        expect(await quorate.unfence({ timeoutMs: TIMEOUT_MS })).to.include({ isDone: true });
        await server.cli('CONFIG', 'SET', 'min-replicas-to-write', '1000000');
        const closed = await attach(server.id, { auth: ACL_USER, minReplicas: 1 }).unfence({ timeoutMs: TIMEOUT_MS });
        expect(closed).to.include({ isForbidden: true });
        expect(notDone(closed)).to.match(/NOPERM.*docs\/reference\/redis-acl\.md$/);
        await server.cli('REPLICAOF', '127.0.0.1', '1');
        const forbidden = await quorate.promote(PROMOTE);
        expect(notDone(forbidden)).to.include('NOPERM');
        expect(forbidden).to.include({ isForbidden: true });
        expect(answered(await quorate.probe(TIMEOUT_MS)).role).to.equal('replica');
      });
    }

    for (const rule of ['+persist', '~quorate:fence-probe:*']) {
      it(`fences with a warning without ${rule}`, async () => {
        const quorate = attach((await startWithUser(rule)).id, { auth: ACL_USER });
        const result = await quorate.fence({ timeoutMs: TIMEOUT_MS });
        done(result);
        expect('warning' in result && result.warning).to.include('NOPERM');
      });
    }

    it('gets a reason that names the forbidden command', async () => {
      const { id } = await startWithUser('+client|pause');
      const reason = notDone(await attach(id, { auth: ACL_USER }).hold(TIMEOUT_MS, TIMEOUT_MS));
      expect(reason).to.match(new RegExp(`^${id} answered CLIENT PAUSE with "NOPERM`));
    });

    for (const rule of ['+replicaof', '+multi', '+exec']) {
      it(`reports a promotion without ${rule} as done only if the server became master`, async () => {
        const server = await startWithUser(rule);
        await server.cli('REPLICAOF', '127.0.0.1', '1');
        const quorate = attach(server.id, { auth: ACL_USER });
        const result = await quorate.promote(PROMOTE);
        expect(answered(await quorate.probe(TIMEOUT_MS)).role).to.equal(result.isDone ? 'master' : 'replica');
      });
    }

    for (const rule of ['+config|rewrite', '+client|kill', '+client|setname']) {
      it(`can follow and promote without ${rule}`, async () => {
        const [first, second] = [await startWithUser(rule), await startWithUser(rule)];
        const quorate = attach(first.id, { auth: ACL_USER });
        done(await quorate.follow(second.id, ORDER));
        done(await quorate.promote(PROMOTE));
      });
    }
  });
});

/** The rules in the reference page, with the password of this test. */
async function documentedRules(): Promise<string> {
  const page = await readFile(new URL('../../../../../docs/reference/redis-acl.md', import.meta.url), 'utf8');
  const command = /ACL SETUSER quorate ([^`]+?)\n```/.exec(page)?.[1] ?? '';
  return command.replaceAll(/\\\n\s*/g, '').replace('>PASSWORD', `>${PASSWORD}`);
}
