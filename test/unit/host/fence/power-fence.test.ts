import { setImmediate as turn } from 'node:timers/promises';
import { expect } from 'chai';

import { serverId } from '../../../../sentinel/index.js';
import { PowerFence } from '../../../../src/host/fence/power-fence.js';
import { createManualTimers } from '../../../kit/manual-timers.js';
import { listLog } from '../../../kit/list-log.js';

const [OWN, OTHER] = [serverId('10.0.0.6:6379'), serverId('10.0.0.5:6379')];

function fenceWith(answer: () => string | null) {
  const timers = createManualTimers();
  const commands: string[] = [];
  const fence = new PowerFence({
    command: ['power', 'off', 'bmc-{host}'],
    check: ['power', 'status', 'bmc-{host}'],
    timeoutMs: 1000,
    address: '10.0.0.6',
    run: (command) => {
      commands.push(command.join(' '));
      return Promise.resolve(answer());
    },
    timers,
    log: listLog([]),
  });
  const probeAfter = async (ms: number): Promise<void> => {
    timers.advance(ms);
    for (const server of [OWN, OTHER]) fence.maybeCheck(server);
    await turn();
  };
  return { fence, commands, probeAfter };
}

describe('the power fence', () => {
  it('powers off another host, but never its own', async () => {
    const { fence, commands } = fenceWith(() => null);
    expect(await fence.powerOff(OTHER)).to.include({ isDone: true });
    expect(await fence.powerOff(OWN)).to.include({ isDone: false });
    expect(commands).to.deep.equal(['power off bmc-10.0.0.5']);
  });

  it('checks each other host immediately, and then every ten minutes', async () => {
    const { commands, probeAfter } = fenceWith(() => null);
    await probeAfter(0);
    await probeAfter(599_000);
    expect(commands).to.deep.equal(['power status bmc-10.0.0.5']);
    await probeAfter(1000);
    expect(commands).to.have.length(2);
  });

  it('reports a failed check with its own server, until the check succeeds or the host leaves', async () => {
    let reason: string | null = 'power: wrong password';
    const { fence, probeAfter } = fenceWith(() => reason);
    await probeAfter(0);
    expect(fence.concerns(OWN)[0]?.text).to.include('10.0.0.5:6379 (power: wrong password)');
    expect(fence.concerns(OTHER)).to.deep.equal([]);
    fence.forget(OTHER);
    expect(fence.concerns(OWN)).to.deep.equal([]);
    await probeAfter(0);
    expect(fence.concerns(OWN)).to.have.length(1);
    reason = null;
    await probeAfter(30_000);
    expect(fence.concerns(OWN)).to.deep.equal([]);
  });
});
