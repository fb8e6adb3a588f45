// Command sequences that several agent tests share.

import { expect } from 'chai';
import { waitFor } from '../../wait-for.js';
import type { AgentHost } from './agent-host.js';

export const DONE = { kind: 'done' };

export async function promote(host: AgentHost): Promise<void> {
  expect([await host.send({ kind: 'promote' }), await host.send({ kind: 'unfence' })]).to.deep.equal([DONE, DONE]);
}

/** Writes to both servers, then tells the former master to discard its write. Does not wait for the rewind. */
export async function forkAndFollow(master: AgentHost, standby: AgentHost): Promise<void> {
  const follow = (mayDiscard: boolean) => master.send({ kind: 'follow', master: standby.id, mayDiscard });
  await promote(standby);
  expect([await master.write('lost'), await standby.write('kept')]).to.deep.equal([true, true]);
  await master.restart();
  expect(await follow(false)).to.deep.equal({ kind: 'failed', reason: `has diverged from ${standby.id}` });
  expect(await master.has('lost')).to.equal(true);
  expect(await follow(true)).to.deep.equal(DONE);
}

/** Writes to both servers, then rewinds the former master. */
export async function forkAndRewind(master: AgentHost, standby: AgentHost): Promise<void> {
  await forkAndFollow(master, standby);
  await waitFor('the write of the new master', () => master.has('kept'));
  expect(await master.has('lost')).to.equal(false);
  expect(master.agentLog()).to.include('server rewound');
}
