import { expect } from 'chai';
import { serverId } from '../../../../sentinel/index.js';
import { createManualTimers } from '../../../kit/manual-timers.js';
import { audited } from '../../../kit/monitor/reception.js';
import { waitFor } from '../../../kit/wait-for.js';
import { useTestServer } from './test-server.js';

/** The commands that client libraries need. */
const PUBLIC = [
  'PING',
  'HELLO 3',
  'CLIENT SETNAME me',
  'CLIENT SETINFO LIB-NAME redis-py',
  'CLIENT ID',
  'CLIENT GETNAME',
  'COMMAND DOCS',
  'ROLE',
  'INFO',
  'SENTINEL GET-MASTER-ADDR-BY-NAME telemetry',
  'SENTINEL MASTERS',
  'SENTINEL MASTER telemetry',
  'SENTINEL REPLICAS telemetry',
  'SENTINEL SLAVES telemetry',
  'SENTINEL SENTINELS telemetry',
  'SENTINEL CKQUORUM telemetry',
  'SENTINEL MYID',
  'SUBSCRIBE +switch-master',
  'PSUBSCRIBE *',
];
const ADMIN = [
  'SENTINEL FAILOVER telemetry',
  'SENTINEL SIMULATE-FAILURE crash-after-election',
  'SENTINEL SET telemetry quorum 2',
  'SENTINEL MONITOR cache 10.0.0.5 6380 2',
  'SENTINEL REMOVE telemetry',
  'CLIENT LIST',
  'CLIENT KILL TYPE pubsub',
  'CLIENT INFO',
  'ACL WHOAMI',
];
/** The commands that Redis Sentinels send to each other. */
const BETWEEN_SENTINELS = ['PUBLISH __sentinel__:hello x', 'SENTINEL IS-MASTER-DOWN-BY-ADDR 127.0.0.5 6379 1 *'];

describe('an unauthenticated client on the RESP port', () => {
  const bed = useTestServer({ password: null });

  /** Sends each command from a new client, and returns the replies. */
  const replies = async (requests: readonly string[], login: readonly string[] = []) => {
    const all: string[] = [];
    for (const request of requests) {
      const client = await bed.client();
      if (login.length > 0) await client.ask(...login);
      all.push(await client.ask(...request.split(' ')));
      client.close();
    }
    return all;
  };

  for (const password of [null, 'secret']) {
    describe(`of quorated ${password === null ? 'without' : 'with'} a password`, () => {
      beforeEach(() => bed.restart({ password }));

      it('may send the commands that client libraries need', async () => {
        for (const [index, reply] of (await replies(PUBLIC)).entries()) {
          expect(reply, PUBLIC[index]).to.match(/^[^-]/);
        }
      });

      it('may send no other commands', async () => {
        for (const [index, reply] of (await replies([...ADMIN, ...BETWEEN_SENTINELS])).entries()) {
          expect(reply, [...ADMIN, ...BETWEEN_SENTINELS][index]).to.match(/^-(NOPERM|NOAUTH) /);
        }
        const { requests, clusterRequests, crashPoints } = bed.supervisor;
        expect([requests, clusterRequests, crashPoints]).to.deep.equal([[], [], []]);
      });
    });
  }

  it('is told which setting to change, or which ts command to use instead', async () => {
    expect(await replies(['SENTINEL FAILOVER telemetry', 'CLIENT LIST'])).to.deep.equal([
      '-NOPERM SENTINEL FAILOVER requires authentication, but this monitor has no password: run ts failover, or set monitor.password_file\r\n',
      '-NOPERM CLIENT LIST requires authentication, but this monitor has no password: set monitor.password_file\r\n',
    ]);
  });

  it('gains nothing from AUTH if no password is configured', async () => {
    const [reply] = await replies(['SENTINEL FAILOVER telemetry'], ['AUTH', 'default', 'anything']);
    expect(reply).to.match(/^-NOPERM /);
  });

  it('may send admin commands after authenticating', async () => {
    await bed.restart({ password: 'secret' });
    for (const reply of await replies(ADMIN, ['AUTH', 'secret'])) expect(reply).to.match(/^[^-]/);
    expect(bed.supervisor.requests).to.have.length(1);
  });

  it('cannot crash a monitor with SIMULATE-FAILURE unless that is enabled', async () => {
    await bed.restart({ password: 'secret', allowsSimulatedFailures: false });
    const [reply] = await replies(['SENTINEL SIMULATE-FAILURE crash-after-election'], ['AUTH', 'secret']);
    expect(reply).to.match(/^-ERR .* started with --allow-simulated-failures/);
    expect(bed.supervisor.crashPoints).to.deep.equal([]);
  });

  it('is audited when it requests a change, as is an authenticated client', async () => {
    await bed.restart({ password: 'secret' });
    await replies(['SENTINEL FAILOVER telemetry', 'PING', 'AUTH wrong']);
    await replies(['SENTINEL FAILOVER telemetry'], ['AUTH', 'secret']);
    expect(audited(bed.reception, 'by', 'request', 'group', 'args', 'outcome')).to.deep.equal([
      [null, 'SENTINEL FAILOVER', 'telemetry', 'telemetry', 'NOAUTH'],
      [null, 'AUTH', null, '', 'WRONGPASS'],
      ['password', 'SENTINEL FAILOVER', 'telemetry', 'telemetry', 'done'],
    ]);
    expect(bed.reception.entries[0]?.from).to.match(/^127\.0\.0\.1:\d+$/);
  });

  it('leaves no password of SENTINEL SET in the audit log, nor does an authenticated client', async () => {
    await bed.restart({ password: 'secret' });
    const requests = ['quorum 2 AUTH-PASS 1234', 'authpass 1234'].map((words) => `SENTINEL SET telemetry ${words}`);
    await replies(requests);
    await replies(requests, ['AUTH', 'secret']);
    const shown = ['telemetry quorum 2 AUTH-PASS ******', 'telemetry ****** ******'];
    expect(bed.reception.entries.map(({ args }) => args)).to.deep.equal([...shown, ...shown]);
    expect(bed.reception.entries.map(({ text }) => text).join()).to.not.include('1234');
    expect(bed.supervisor.clusterRequests).to.deep.equal([]);
  });

  it('is locked out after repeated wrong passwords, without affecting other addresses', async () => {
    await bed.restart({ password: 'secret' });
    const client = await bed.client('127.71.1.1');
    for (let n = 0; n < 11; n += 1) expect(await client.ask('AUTH', `${n}`)).to.match(/^-WRONGPASS /);
    expect(await client.ask('AUTH', 'secret')).to.match(/^-ERR Too many failed authentication attempts/);
    expect(bed.reception.limits.counts().get('passwords')).to.equal(1);
    expect(await (await bed.client('127.71.1.2')).ask('AUTH', 'secret')).to.equal('+OK\r\n');
  });

  it('may have 16 subscriptions with short names', async () => {
    const client = await bed.client();
    await client.ask('HELLO', '3');
    const names = Array.from({ length: 17 }, (_, n) => `*[${n}]`);
    expect(await client.ask('PSUBSCRIBE', ...names)).to.match(/^-ERR too many subscriptions: the maximum is 16\./);
    expect(await client.ask('PSUBSCRIBE', '*'.repeat(65))).to.equal('-ERR channel name is too long\r\n');
    expect(bed.reception.limits.counts().get('subscriptions')).to.equal(2);
  });

  it('may send only small requests', async () => {
    for (const request of ['*2\r\n$4\r\nPING\r\n$4000000\r\n', `PING ${'x'.repeat(9000)}`]) {
      const client = await bed.client();
      client.write(request);
      expect(await client.rest()).to.match(/^-ERR Protocol error/);
    }
    expect(bed.reception.limits.counts().get('request_size')).to.equal(2);
  });

  describe('over time', () => {
    let timers: ReturnType<typeof createManualTimers>;
    beforeEach(async () => {
      timers = createManualTimers();
      await bed.restart({ password: null, timers });
    });

    it('is disconnected if it does not complete a request', async () => {
      const [slow, whole] = [await bed.client(), await bed.client()];
      slow.write('*2\r\n$4\r\nPI');
      await whole.ask('PING');
      timers.advance(4000);
      slow.write('NG');
      expect(await whole.ask('PING')).to.equal('+PONG\r\n');
      timers.advance(2000);
      expect(await slow.rest()).to.equal('');
      expect(await whole.ask('PING')).to.equal('+PONG\r\n');
      expect(bed.reception.limits.counts().get('unfinished_request')).to.equal(1);
    });

    it('is disconnected if it sends nothing for five minutes and has no subscriptions', async () => {
      const [idle, listening] = [await bed.client(), await bed.client()];
      await idle.ask('PING');
      listening.write('SUBSCRIBE +switch-master\r\n');
      await listening.take('*3\r\n$9\r\nsubscribe\r\n');
      timers.advance(299_000);
      expect(await idle.ask('PING')).to.equal('+PONG\r\n');
      // No connection is closed while the server is serving it.
      await waitFor('the idle client to be disconnected', () => {
        timers.advance(302_000);
        return idle.isClosed;
      });
      expect(await idle.rest()).to.equal('');
      expect(listening.isClosed).to.equal(false);
    });
  });

  it('is evicted by a newer connection from its address, unless it has authenticated', async () => {
    await bed.restart({ password: 'secret', maxClientsPerSender: 3 });
    const operator = await bed.client();
    await operator.ask('AUTH', 'secret');
    const [first, second] = [await bed.client(), await bed.client()];
    await first.ask('PING');
    await second.ask('PING');
    const third = await bed.client();
    expect(await third.ask('PING')).to.equal('+PONG\r\n');
    expect(await first.rest()).to.equal('');
    expect([operator.isClosed, second.isClosed]).to.deep.equal([false, false]);
    expect(bed.reception.limits.counts().get('connections_per_sender')).to.equal(1);
  });

  it('does not compete with peer links for connections', async () => {
    let links = 0;
    await bed.restart({ password: null, maxClients: 2, acceptPeer: () => void (links += 1) });
    for (let n = 0; n < 5; n += 1) {
      (await bed.client()).write('QUORATE LINK HELLO {}\r\n');
      await waitFor('a link', () => links > n);
    }
    const [first, second] = [await bed.client(), await bed.client()];
    expect(await first.ask('PING')).to.equal('+PONG\r\n');
    expect(await second.ask('PING')).to.equal('+PONG\r\n');
    expect([links, bed.reception.limits.counts().get('connections')]).to.deep.equal([5, 0]);
  });
});

describe('a flood on the RESP port', () => {
  const bed = useTestServer({ password: null });

  it('does not delay events for other clients', async () => {
    const listening = await bed.client('127.71.1.2');
    listening.write('SUBSCRIBE +sdown\r\n');
    await listening.take('*3\r\n$9\r\nsubscribe\r\n$6\r\n+sdown\r\n:1\r\n');
    const flood = await bed.client('127.71.1.1');
    flood.socket.removeAllListeners('data').resume();
    for (let n = 0; n < 20; n += 1) flood.write('INFO\r\n'.repeat(4000));
    await (await bed.client('127.71.1.2')).ask('PING');
    bed.supervisor.emitEvent('telemetry', { kind: 'serverDown', server: serverId('10.0.0.5:1'), evidence: 'silent' });
    expect(await listening.take('*3\r\n$7\r\nmessage\r\n')).to.equal('*3\r\n$7\r\nmessage\r\n');
  });
});
