import { writeFileSync } from 'node:fs';
import { expect } from 'chai';
import type { EngineServer, PasswordChange } from '../../../../../src/engines/contract/engine.js';
import { answered, done } from '../../../../kit/contract/engine-contract.js';
import { attach, TIMEOUT_MS } from '../../../../kit/servers/redis-engine.js';
import { freshRedis } from '../../../../kit/servers/redis-server.js';
import { closeAll } from '../redis-bed.js';
import { useTempDirectory } from '../../../../kit/temp-directory.js';

const MARK = 'proc-title-template "{title} {listen-addr} (no CONFIG REWRITE)"';

describe('a change of the password on a Redis server', () => {
  const at = useTempDirectory();
  afterEach(closeAll);

  async function start(args: readonly string[]) {
    const redis = await freshRedis(...args);
    return { redis, server: attach(redis.id, { auth: { user: 'quorate', password: 'old' }, hasLeases: true }) };
  }

  async function take(server: EngineServer, step: PasswordChange['step']) {
    const result = await server.changePassword?.({ step, next: 'new', previous: ['old'], timeoutMs: TIMEOUT_MS });
    return result ?? expect.fail('the engine cannot change a password');
  }

  it("is saved in an ACL file, and keeps the user's other passwords and another user's masterauth", async () => {
    writeFileSync(at('users.acl'), 'user quorate on >old >other ~* &* +@all\n');
    const { redis, server } = await start([`aclfile ${at('users.acl')}`, 'masteruser replica', 'masterauth old']);
    for (const step of ['check', 'add', 'add', 'prefer', 'verify', 'finish', 'finish'] as const)
      done(await take(server, step));
    await redis.restart();
    const replies = await Promise.all(
      ['old', 'new', 'other'].map((each) => redis.cli('AUTH', 'quorate', each).catch(String)),
    );
    expect(replies.map((reply) => reply === 'OK')).to.deep.equal([false, true, true]);
    expect(await redis.cli('CONFIG', 'GET', 'masterauth')).to.equal('masterauth\nold');
  });

  it('leaves a server that starts, as does a release, if an included file has another user', async () => {
    writeFileSync(at('users.conf'), 'user app on >secret ~* +@all\n');
    const { redis, server } = await start([MARK, 'user quorate on >old ~* +@all', `include ${at('users.c*')}`]);
    for (const step of ['check', 'add', 'prefer', 'verify', 'finish'] as const) done(await take(server, step));
    await redis.restart();
    expect([await redis.cli('AUTH', 'quorate', 'new'), await redis.cli('AUTH', 'app', 'secret')]).to.eql(['OK', 'OK']);
    const released = await attach(redis.id, { hasLeases: true }).release?.({ mayUnfence: true, timeoutMs: TIMEOUT_MS });
    expect(released).to.deep.equal({ isDone: true, warning: null });
    await redis.restart();
    expect(await redis.cli('CONFIG', 'GET', 'proc-title-template')).not.to.include('REWRITE');
  });

  it('is refused beforehand if an included file would bring the old password back', async () => {
    writeFileSync(at('users.conf'), 'user quorate on >old ~* +@all\n');
    const { server } = await start([MARK, `include ${at('users.conf')}`]);
    expect(await take(server, 'check'))
      .to.have.property('reason')
      .that.includes('move the line of the user quorate');
  });

  for (const [rules, reason] of [
    ['>old +@all -acl|setuser', 'answered ACL SETUSER with "NOPERM'],
    ['nopass +@all', 'does not have the password'],
  ] as const) {
    it(`is refused beforehand for a user with ${rules}`, async () => {
      const { server } = await start([`user quorate on ~* ${rules}`]);
      expect(await take(server, 'check'))
        .to.include({ isForbidden: true })
        .and.have.property('reason')
        .that.includes(reason);
    });
  }

  it('never undoes a fence, whenever that begins', async () => {
    const { server } = await start(['user quorate on >old ~* +@all']);
    for (let roundTrips = 0; roundTrips < 6; roundTrips++) {
      done(await server.unfence({ timeoutMs: TIMEOUT_MS }));
      const changing = take(server, 'add');
      for (let count = 0; count < roundTrips; count++) await server.ping(TIMEOUT_MS);
      const [fence] = await Promise.all([server.fence({ timeoutMs: TIMEOUT_MS }), changing]);
      expect([fence.isDone, answered(await server.probe(TIMEOUT_MS)).isFenced], `${roundTrips}`).to.deep.equal([
        true,
        true,
      ]);
    }
  });
});
