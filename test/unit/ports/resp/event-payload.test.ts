import { expect } from 'chai';
import { epoch, monitorId, serverId, type EventData, type ServerId } from '../../../../sentinel/index.js';
import { eventChannel, eventPayload } from '../../../../src/ports/resp/event-payload.js';

const master = serverId('10.0.0.5:6379');
const replica = serverId('10.0.0.6:6379');
const monitor = monitorId('10.0.0.6:26379');
const unheard = monitorId('10.0.0.7:26379');
const ID = 'b'.repeat(40);

const SLAVE = 'slave 10.0.0.6:6379 10.0.0.6 6379 @ g 10.0.0.5 6379';

const e = epoch(4);
const later = { former: serverId('[fd00::5]:6379'), master: serverId('[fd00::6]:6379') };

const CASES: readonly [event: EventData & { readonly master?: ServerId | null }, payload: string][] = [
  [{ kind: 'serverUp', server: master }, 'master g 10.0.0.5 6379'],
  [{ kind: 'serverUp', server: replica }, SLAVE],
  [{ kind: 'monitorConnected', monitor }, `sentinel ${ID} 10.0.0.6 26379 @ g 10.0.0.5 6379`],
  [{ kind: 'monitorConnected', monitor: unheard }, 'sentinel 10.0.0.7:26379 10.0.0.7 26379 @ g 10.0.0.5 6379'],
  [{ kind: 'masterDown', server: master, agreeing: 2, quorum: 3 }, 'master g 10.0.0.5 6379 #quorum 2/3'],
  [{ kind: 'masterUp', server: master }, 'master g 10.0.0.5 6379'],
  [{ kind: 'electionStarted', epoch: e }, 'master g 10.0.0.5 6379'],
  [{ kind: 'epochPromised', epoch: e }, '4'],
  [{ kind: 'voteGranted', monitor, epoch: e }, `${ID} 4`],
  [{ kind: 'successorSelected', server: replica }, SLAVE],
  [{ kind: 'roleMatches', server: replica, role: 'replica' }, `${SLAVE} new reported role is slave`],
  [{ kind: 'roleMismatch', server: replica, role: 'master' }, `${SLAVE} new reported role is master`],
  [{ kind: 'roleMismatch', server: master, role: 'replica' }, 'master g 10.0.0.5 6379 new reported role is slave'],
  [{ kind: 'masterChanged', former: master, master: replica }, 'g 10.0.0.5 6379 10.0.0.6 6379'],
  [{ kind: 'masterChanged', ...later }, 'g fd00::5 6379 fd00::6 6379'],
  [{ kind: 'monitorPaused', pauseMs: 3000 }, '#tilt mode entered'],
  [{ kind: 'monitorResumed' }, '#tilt mode exited'],
  [{ kind: 'pauseEnded' }, 'master g 10.0.0.5 6379'],
  [{ kind: 'orderChanged', order: [replica, master] }, 'master g 10.0.0.5 6379 #10.0.0.6:6379 10.0.0.5:6379'],
  [{ kind: 'serverUp', server: replica, master: null }, 'slave 10.0.0.6:6379 10.0.0.6 6379 @ g ? 0'],
];

describe('resp/event-payload', () => {
  for (const [event, payload] of CASES) {
    it(`${eventChannel(event)} is ${JSON.stringify(payload)}`, () => {
      const emitted = { atUnixMs: 0, version: null, master, ...event };
      expect(eventPayload('g', emitted, (id) => (id === monitor ? ID : null))).to.equal(payload);
    });
  }

  const announce = (host: string) => `pod-${host.at(-1)}`;

  it('names a replica by its announced address, as SENTINEL REPLICAS does', () => {
    const event = { kind: 'serverUp', server: replica, master, atUnixMs: 0, version: null } as const;
    expect(eventPayload('g', event, () => null, announce)).to.equal('slave pod-6:6379 pod-6 6379 @ g pod-5 6379');
  });

  it('has the announced hosts in +switch-master', () => {
    const event = { kind: 'masterChanged', former: master, master: replica, atUnixMs: 0, version: null } as const;
    expect(eventPayload('g', event, () => null, announce)).to.equal('g pod-5 6379 pod-6 6379');
  });
});
