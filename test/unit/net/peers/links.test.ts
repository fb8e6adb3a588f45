import { once } from 'node:events';
import { connect } from 'node:net';
import { expect } from 'chai';
import { monitorId, type Message, type MonitorId } from '../../../../sentinel/index.js';
import { waitFor } from '../../../kit/wait-for.js';
import { MAX_FRAME_BYTES } from '../../../../src/net/peers/link.js';
import { INVITE } from './arbitrary-message.js';
import { introduce, linkUp, runIdOf, useMonitors, type BedOptions } from './link-bed.js';
import { voteOf, E } from '../../../kit/worlds/lab.js';

const DIALLER = '127.0.66.1';
const ACCEPTOR = '127.0.66.2';
const inviteFor = (number: number): Message => ({ kind: 'invite', monitor: monitorId(`s:${number + 1}`) });

describe('peers/links', () => {
  const start = useMonitors();
  const pair = async (first: BedOptions = {}, second: BedOptions = {}) => {
    const dialler = await start(DIALLER, first);
    const acceptor = await start(ACCEPTOR, second);
    introduce(dialler, acceptor);
    return { dialler, acceptor };
  };
  const linked = async (first: BedOptions = {}, second: BedOptions = {}) => {
    const [dialler, acceptor] = [await start(DIALLER, first), await start(ACCEPTOR, second)];
    await linkUp(dialler, acceptor);
    return { dialler, acceptor };
  };

  it('close the link with a removed peer, and refuse it until it is added again', async () => {
    const { dialler, acceptor } = await linked();
    acceptor.links.remove(dialler.id);
    await waitFor('both ends without a link', () => !dialler.links.isLinked(acceptor.id));
    expect(acceptor.links.isLinked(dialler.id)).to.equal(false);
    await waitFor('the refusal', () => dialler.logged.some(({ fields }) => fields['reason'] === 'unknown-there'));
    acceptor.links.add(dialler.id);
    await waitFor('linked again', () => acceptor.links.isLinked(dialler.id) && dialler.links.isLinked(acceptor.id));
  });

  it('notify a monitor of an unknown one that connects with the secret, whichever of them would dial', async () => {
    const contacted: MonitorId[] = [];
    const forgetful = await start('127.0.66.2', { secret: 's', onContacted: (peer) => void contacted.push(peer) });
    const outsider = await start('127.0.66.4', { secret: 'other' });
    const callers = [await start('127.0.66.1', { secret: 's' }), await start('127.0.66.3', { secret: 's' })];
    for (const { links } of [outsider, ...callers]) {
      links.add(forgetful.id);
      links.contact(forgetful.id);
    }
    await waitFor('the refusal of the stranger', () =>
      forgetful.logged.some(({ fields }) => fields['reason'] === 'wrong-secret'),
    );
    await waitFor('both contacts', () => callers.every(({ id }) => contacted.includes(id)));
    expect(contacted).not.to.include(outsider.id);
    expect(callers.map(({ id }) => forgetful.links.isLinked(id))).to.deep.equal([false, false]);
  });

  it('log nothing when a former peer cannot be reached', async () => {
    const dialler = await start(DIALLER);
    const member = monitorId('127.0.66.8:1');
    dialler.links.add(monitorId('127.0.66.9:1'), { isFormer: true });
    dialler.links.add(member);
    await waitFor('the word about the member', () => dialler.logged.length > 0);
    expect(dialler.logged.map(({ fields }) => fields['peer'])).to.deep.equal([member]);
  });

  for (const secret of [null, 'open sesame']) {
    describe(secret === null ? 'without a secret' : 'with a secret', () => {
      it('link two monitors by one connection, and give each the identity of the other', async () => {
        const { dialler, acceptor } = await linked({ secret }, { secret });
        expect(dialler.accepted).to.have.length(0);
        expect(acceptor.accepted).to.have.length(1);
        expect(dialler.infos).to.deep.equal([
          {
            runId: runIdOf(ACCEPTOR),
            name: `name of ${ACCEPTOR}`,
            version: '1.2.3',
            protocols: { oldest: 1, newest: 1, level: null },
          },
        ]);
        expect(acceptor.infos[0]?.runId).to.equal(runIdOf(DIALLER));
      });

      it('carry the messages of many groups in both directions, in order', async () => {
        const { dialler, acceptor } = await linked({ secret }, { secret });
        for (let number = 0; number < 500; number += 1) {
          dialler.links.send(acceptor.id, `g${number % 3}`, inviteFor(number));
          acceptor.links.send(dialler.id, `g${number % 3}`, inviteFor(number));
          if (number % 50 === 0) await new Promise((resolve) => setImmediate(resolve));
        }
        await waitFor('all arrived', () => dialler.received.length === 500 && acceptor.received.length === 500);
        const expected = Array.from({ length: 500 }, (_, number) => ({
          group: `g${number % 3}`,
          message: inviteFor(number),
        }));
        expect(acceptor.received).to.deep.equal(expected.map((one) => ({ from: dialler.id, ...one })));
        expect(dialler.received).to.deep.equal(expected.map((one) => ({ from: acceptor.id, ...one })));
      });
    });
  }

  it('split a large message batch into several frames', async () => {
    const { dialler, acceptor } = await linked();
    const refusal = { kind: 'muted', cause: { kind: 'diskFailed', reason: 'x'.repeat(4096) } } as const;
    const vote = voteOf(E(1), { isGranted: false, refusal });
    for (let number = 0; number < 600; number += 1) dialler.links.send(acceptor.id, 'g', vote);
    await waitFor('all arrived', () => acceptor.received.length === 600);
    expect(dialler.events).to.have.length(1);
  });

  it('warn once of a link that is dropped at its own limit, name the peer, and give a hint', async () => {
    const { dialler, acceptor } = await linked();
    for (const attempt of [1, 2]) {
      await waitFor('a link', () => dialler.links.isLinked(acceptor.id));
      dialler.links.send(acceptor.id, 'x'.repeat(MAX_FRAME_BYTES), INVITE);
      expect(dialler.events).to.have.length(2 * attempt);
    }
    const hint = 'please report this bug';
    const fields = { peer: acceptor.id, reason: 'a message exceeds the maximum frame size', hint };
    expect(dialler.logged).to.deep.equal([{ fields, text: 'link limit reached' }]);
  });

  it('report the end of a link immediately at both ends, and connect again', async () => {
    const { dialler, acceptor } = await linked();
    acceptor.accepted[0]?.destroy();
    await waitFor('linked again', () => dialler.events.length === 3 && acceptor.events.length === 3);
    expect(dialler.events[1]).to.match(/^-127\.0\.66\.2:\d+ closed/);
    expect(acceptor.events[1]).to.match(/^-127\.0\.66\.1:\d+ closed/);
  });

  it('connect again after a peer has restarted', async () => {
    const { dialler, acceptor } = await linked();
    await dialler.close();
    await waitFor('the end was noticed', () => acceptor.events.length === 2, 2500);
    const again = await start(DIALLER, { at: dialler.id, runId: 'f'.repeat(40) });
    again.links.add(acceptor.id);
    await waitFor('linked again', () => acceptor.links.isLinked(again.id));
    expect(acceptor.infos.at(-1)?.runId).to.equal('f'.repeat(40));
  });

  it('refuse a peer with another secret, and log it once', async () => {
    const { dialler, acceptor } = await pair({ secret: 'a' }, { secret: 'b' });
    await waitFor('three attempts', () => acceptor.accepted.length >= 3);
    expect(acceptor.events).to.deep.equal([]);
    expect(dialler.events).to.deep.equal([]);
    expect(acceptor.logged.map((line) => line.fields['reason'])).to.deep.equal(['wrong-secret']);
    expect(dialler.logged.map((line) => line.fields['reason'])).to.deep.equal(['wrong-secret']);
  });

  it('drop a peer that lacks the feature level once that has risen, and refuse it from then on', async () => {
    const protocols = { oldest: 1, newest: 2, level: 1 };
    const { dialler, acceptor } = await pair({ protocols: () => protocols }, {});
    await waitFor('linked', () => dialler.links.isLinked(acceptor.id));
    dialler.links.noteLevel();
    expect(dialler.links.protocolOf(acceptor.id)).to.equal(1);
    protocols.level = 2;
    dialler.links.noteLevel();
    expect(dialler.links.isLinked(acceptor.id)).to.equal(false);
    await waitFor('a refusal', () => dialler.links.refusalOf(acceptor.id) !== null);
    const { problem, hint } = dialler.links.refusalOf(acceptor.id) ?? {};
    expect(hint).to.equal(`install Quorate 1.2.3 on ${ACCEPTOR}`);
    expect(acceptor.links.refusalOf(dialler.id)).to.include({ problem, hint });
  });

  it('report how long a peer has been linked, or else why it is not and what to do', async () => {
    const { dialler, acceptor } = await linked();
    expect(dialler.links.stateOf(acceptor.id)).to.deep.include({ isCaller: true, failure: null });
    expect(acceptor.links.stateOf(dialler.id).linkedForMs).to.be.within(0, 10_000);
    await acceptor.close();
    const failureOf = (peer: MonitorId) => JSON.stringify(dialler.links.stateOf(peer).failure);
    await waitFor('a new attempt', () => failureOf(acceptor.id).includes('ECONNREFUSED'));
    expect(failureOf(acceptor.id)).to.include('start quorated on that host');
    const outsider = await start(ACCEPTOR, { secret: 'another' });
    dialler.links.add(outsider.id);
    await waitFor('a refusal', () => failureOf(outsider.id).includes('secret_file'));
    expect(failureOf(monitorId('10.9.9.9:1'))).to.include('has not connected yet');
  });

  it('log which side has no secret_file', async () => {
    const { dialler, acceptor } = await pair({ secret: 'a' }, { secret: null });
    await waitFor('both refused', () => acceptor.logged.length > 0 && dialler.logged.length > 0);
    expect(acceptor.logged[0]?.text).to.equal('link refused: the peer has a secret_file, this monitor has none');
    expect(dialler.logged[0]?.text).to.equal('link refused: this monitor has a secret_file, the peer has none');
    expect([...dialler.events, ...acceptor.events]).to.deep.equal([]);
  });

  it('refuse a monitor that was not added, and log it once', async () => {
    const dialler = await start(DIALLER);
    const acceptor = await start(ACCEPTOR);
    dialler.links.add(acceptor.id);
    await waitFor('three attempts', () => acceptor.accepted.length >= 3);
    expect(acceptor.logged.map((line) => line.text)).to.deep.equal([
      'link refused: this monitor does not know the peer',
    ]);
    expect(dialler.logged[0]?.text).to.equal('link refused: the peer does not know this monitor');
  });

  it('log that a peer cannot be reached, even after 300 non-members were refused', async () => {
    const monitor = await start(DIALLER);
    const port = Number(monitor.id.split(':')[1]);
    const visits = Array.from({ length: 300 }, async (_, n) => {
      const localAddress = `127.0.${67 + Math.floor(n / 200)}.${1 + (n % 200)}`;
      const outsider = connect({ host: DIALLER, port, localAddress }).resume();
      outsider.write('QUORATE LINK nonsense\r\n');
      await once(outsider, 'close');
    });
    await Promise.all(visits);
    expect(monitor.logged.filter(({ text }) => text.startsWith('link refused'))).to.have.length(256);
    monitor.links.add(monitorId(`${ACCEPTOR}:1`));
    await waitFor('the line', () => monitor.logged.some(({ text }) => text === 'peer cannot be reached'));
  });

  it('close a link on which nothing arrives', async () => {
    const { dialler } = await linked({ idleTimeoutMs: 80 }, { idleTimeoutMs: 10_000 });
    await waitFor('dropped', () => dialler.events.length >= 2);
    expect(dialler.events[1]).to.match(/no data received for \d+ ms$/);
  });

  it('abandon an attempt when the port is silent, and find the peer when it starts', async () => {
    const dialler = await start(DIALLER);
    const probe = await start(ACCEPTOR);
    const { id } = probe;
    await probe.close();
    dialler.links.add(id);
    await waitFor('unreachable', () => dialler.logged.length > 0);
    const late = await start(ACCEPTOR, { at: id });
    late.links.add(dialler.id);
    await waitFor('linked', () => dialler.links.isLinked(id));
    expect(dialler.logged).to.have.length(1);
  });

  it('call no listener after close, and end all attempts', async () => {
    const { dialler, acceptor } = await linked();
    const outsider = connect({ host: ACCEPTOR, port: Number(acceptor.id.split(':')[1]) });
    outsider.on('error', () => undefined);
    dialler.links.send(acceptor.id, 'g', INVITE);
    await dialler.links.close();
    await waitFor('the last message came', () => acceptor.received.length === 1);
    expect(dialler.events).to.deep.equal([`+${acceptor.id}`]);
    expect(dialler.links.isLinked(acceptor.id)).to.equal(false);
    outsider.destroy();
  });

  it('ignore their own id, a repeated id, and a message to an unknown peer', async () => {
    const { dialler, acceptor } = await linked();
    dialler.links.add(dialler.id);
    dialler.links.add(acceptor.id);
    dialler.links.send(monitorId('10.9.9.9:1'), 'g', INVITE);
    expect(dialler.links.isLinked(dialler.id)).to.equal(false);
    expect(acceptor.accepted).to.have.length(1);
  });
});
