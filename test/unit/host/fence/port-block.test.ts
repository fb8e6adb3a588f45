import { expect } from 'chai';
import { serverId } from '../../../../sentinel/index.js';
import { createPortBlock } from '../../../../src/host/fence/port-block.js';
import type { LineCoprocess } from '../../../../src/platform/processes/coprocess.js';

const TIMEOUT_MS = 5000;
const [SERVER4, SERVER6] = [serverId('10.99.0.1:6379'), serverId('[fd99::1]:6379')];

describe('the list of blocked servers', () => {
  const blockWith = (...lines: string[]) => {
    const asked: string[] = [];
    const program: LineCoprocess = {
      ask: async (line) => {
        asked.push(line);
        const answer = lines.shift();
        return answer === undefined ? { isAnswered: false, reason: 'no answer' } : { isAnswered: true, line: answer };
      },
      close: async () => undefined,
    };
    return { asked, portBlock: createPortBlock(() => program) };
  };

  it('is empty if nftables is not installed', async () => {
    const text = 'nftables (the program nft) is not installed';
    const { portBlock } = blockWith(`skipped ${text}`, `skipped ${text}`);
    expect(await portBlock.block(SERVER4, TIMEOUT_MS)).to.deep.equal({ result: 'skipped', detail: text });
    expect(portBlock.isBlocked(SERVER4)).to.equal(false);
    expect((await portBlock.retain([], TIMEOUT_MS)).result).to.equal('skipped');
  });

  it('makes the monitor unblock a server that may have been blocked', async () => {
    const { asked, portBlock } = blockWith();
    expect(await portBlock.block(SERVER4, TIMEOUT_MS)).to.deep.equal({ result: 'failed', detail: 'no answer' });
    expect([portBlock.isBlocked(SERVER4), portBlock.mayBeBlocked(SERVER4)]).to.deep.equal([false, true]);
    const freed = { result: 'done', detail: 'may still be blocked: no answer' };
    expect(await portBlock.unblock(SERVER4, TIMEOUT_MS)).to.deep.equal(freed);
    await portBlock.unblock(SERVER6, TIMEOUT_MS);
    expect(asked).to.deep.equal([`block ${SERVER4}`, `unblock ${SERVER4}`]);
  });

  it('later detects a block that took effect after its request had failed', async () => {
    const { portBlock } = blockWith('failed late', 'done was not blocked', `done ${SERVER4}`, 'done is blocked');
    await portBlock.block(SERVER4, TIMEOUT_MS);
    await portBlock.unblock(SERVER4, TIMEOUT_MS);
    await portBlock.renew(SERVER4, TIMEOUT_MS);
    expect(portBlock.isBlocked(SERVER4)).to.equal(true);
  });

  for (const [request, ...before] of [
    ['a block', 'failed late', 'done '],
    ['its renewal', 'done is blocked', 'failed late'],
  ]) {
    it(`is still read when ${request} takes effect many listings after its timeout`, async () => {
      const empty = Array.from({ length: 30 }, () => 'done ');
      const { portBlock } = blockWith(...before, 'done is unblocked', ...empty, `done ${SERVER4}`, 'done is blocked');
      await portBlock.block(SERVER4, TIMEOUT_MS);
      await portBlock.renew(SERVER4, TIMEOUT_MS);
      await portBlock.unblock(SERVER4, TIMEOUT_MS);
      for (let times = 0; times < empty.length; times += 1) await portBlock.renew(SERVER4, TIMEOUT_MS);
      expect(portBlock.isBlocked(SERVER4)).to.equal(false);
      await portBlock.renew(SERVER4, TIMEOUT_MS);
      expect(portBlock.isBlocked(SERVER4)).to.equal(true);
    });
  }

  it('changes for many servers in one request, and for each server in order', async () => {
    const { asked, portBlock } = blockWith('done is blocked', 'done is unblocked', 'done is blocked');
    await Promise.all([
      portBlock.block(SERVER4, TIMEOUT_MS),
      portBlock.unblock(SERVER4, TIMEOUT_MS),
      portBlock.block(SERVER4, TIMEOUT_MS),
      portBlock.block(SERVER6, TIMEOUT_MS),
    ]);
    expect(asked).to.deep.equal([`block ${SERVER4} ${SERVER6}`, `unblock ${SERVER4}`, `block ${SERVER4}`]);
    expect([portBlock.isBlocked(SERVER4), portBlock.isBlocked(SERVER6)]).to.deep.equal([true, true]);
  });

  it('is reread until it succeeds if it could not be read at startup', async () => {
    const { asked, portBlock } = blockWith('failed late', 'failed late', 'done ');
    await portBlock.retain([SERVER4], TIMEOUT_MS);
    for (let times = 0; times < 3; times += 1) await portBlock.renew(SERVER4, TIMEOUT_MS);
    expect(asked).to.deep.equal(['list', 'list', 'list']);
    expect(portBlock.mayBeBlocked(SERVER4)).to.equal(false);
  });
});
