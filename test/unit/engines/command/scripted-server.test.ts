import { expect } from 'chai';
import { Connection } from 'quorate-client';
import { serverId } from '../../../../sentinel/index.js';
import { agentResponseSchema } from '../../../../src/engines/command/messages.js';
import { ScriptedServer } from '../../../../src/engines/command/scripted-server.js';
import type { MemberContext } from '../../../../src/engines/member/member-engine.js';
import { createManualTimers } from '../../../kit/manual-timers.js';
import { useTempDirectory } from '../../../kit/temp-directory.js';

const LEASE_MS = 5000;

describe('the monitor of a command group that has no group state', () => {
  const pathOf = useTempDirectory();

  async function grantedMs(wasUnfenced: boolean): Promise<number> {
    const server = new ScriptedServer({
      server: serverId('10.0.0.5:2049'),
      home: { directory: pathOf(), group: 'volume' } as MemberContext['home'],
      timers: createManualTimers(),
      leaseMs: LEASE_MS,
      joinsAsStandby: false,
      periodMs: 100,
      onChange: () => undefined,
    });
    server.noteLease({ untilMs: 0, hasGroupState: false, mayHaveUnfenced: false });
    await server.start();
    const agent = new Connection(pathOf('volume.sock'));
    const observation = { kind: 'unclear', reason: 'its check has not run yet' };
    try {
      const response = await agent.send({ instance: 'a', observation, done: null, was_unfenced: wasUnfenced });
      return agentResponseSchema.parse(response).valid_ms;
    } finally {
      agent.close();
      server.close();
    }
  }

  it('lets a server go on that ran before the group was formed', async () => {
    expect(await grantedMs(false)).to.equal(LEASE_MS);
  });

  it('grants nothing to a server that a monitor has unfenced, because it must have lost its state', async () => {
    expect(await grantedMs(true)).to.equal(0);
  });
});
