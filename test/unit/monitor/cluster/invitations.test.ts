import { expect } from 'chai';
import { invitationId, joinProof, type JoinRequest } from '../../../../src/api/join.js';
import { Invitations } from '../../../../src/monitor/cluster/invitations.js';
import { nodeTcp } from '../../../../src/platform/endpoint/tcp.js';
import { errorMessage } from '../../../../src/platform/errors.js';
import { nodeFileSystem } from '../../../../src/platform/files/file-system.js';
import { createSealKey } from '../../../../src/platform/seal.js';
import { systemTimers } from '../../../../src/platform/timers.js';
import { useTempDirectory } from '../../../kit/temp-directory.js';

const KEY = '5e'.repeat(32);
const LAPSE_MS = 60_000;

describe('an invitation for two hosts', () => {
  const at = useTempDirectory();
  let nowUnixMs = 0;
  let members: string[] = [];
  let running: string[] = [];
  let invitations: Invitations;

  function open(): Invitations {
    return new Invitations({
      fs: nodeFileSystem,
      tcp: nodeTcp,
      timers: systemTimers,
      file: at('invitations.json'),
      members: () => ({ hosts: members.map((host) => `${host}:26379`), servers: {}, admissions: [] }),
      running: () => running,
      level: () => 1,
      keyring: () => [],
      nowUnixMs: () => nowUnixMs,
      log: { warn: () => undefined },
    });
  }

  function ask(step: JoinRequest['step'], host: string): Promise<string> {
    const request = { step, host, ports: [], invitation: invitationId(KEY), public_key: createSealKey().publicKey };
    return invitations.respond({ ...request, proof: joinProof(KEY, request) }).then(() => 'ok', errorMessage);
  }

  const reserve = (...hosts: string[]) => Promise.all(hosts.map((host) => ask('reserve', host)));

  beforeEach(() => {
    [nowUnixMs, members, running] = [0, [], []];
    invitations = open();
    invitations.add({ key: KEY, content: 'locked', hosts: 2, expiresMs: 3_600_000 });
  });
  afterEach(() => invitations.close());

  it('has places for two of three that begin at once, also after a restart', async () => {
    const busy = 'this token is reserved for the join of a, b';
    expect(await reserve('a', 'b', 'c')).to.deep.equal(['ok', 'ok', busy]);
    await invitations.close();
    invitations = open();
    expect(await reserve('c', 'a')).to.deep.equal([busy, 'ok']);
  });

  it('gives the place of a failed join to the next host, and not back', async () => {
    await reserve('a', 'b');
    nowUnixMs += LAPSE_MS;
    expect(await reserve('b', 'c', 'a')).to.deep.equal(['ok', 'ok', 'this token is reserved for the join of b, c']);
  });

  it('is used up by the hosts that have joined, even if one has not reported that', async () => {
    await reserve('a', 'b');
    members = running = ['a', 'b'];
    await ask('finish', 'a');
    nowUnixMs += LAPSE_MS;
    expect(await ask('reserve', 'c')).to.include('it has been used by a, b');
  });

  it('is not used up by members that fail to return, or only repeat their command', async () => {
    [members, running] = [['a', 'b'], ['b']];
    await reserve('a');
    await ask('finish', 'b');
    nowUnixMs += LAPSE_MS;
    expect(await reserve('c', 'd')).to.deep.equal(['ok', 'ok']);
  });
});
