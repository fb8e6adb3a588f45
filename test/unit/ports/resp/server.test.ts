import { expect } from 'chai';
import { createServer, type Socket } from 'node:net';
import { serverId } from '../../../../sentinel/index.js';
import { refusal } from '../../../kit/refusal.js';
import { waitFor } from '../../../kit/wait-for.js';
import { startTestServer, useTestServer } from './test-server.js';

describe('resp/server', () => {
  const bed = useTestServer();

  describe('with a password', () => {
    beforeEach(() => bed.restart({ password: 'secret' }));

    it('an unknown command is rejected before authentication is checked', async () => {
      const client = await bed.client();
      client.write('NOPE\r\nCLIENT x\r\nSENTINEL MASTER\r\nCLIENT LIST\r\nSENTINEL FAILOVER x\r\n');
      const wanted =
        "-ERR unknown command 'NOPE', with args beginning with: \r\n-ERR unknown subcommand 'x'. Try CLIENT HELP.\r\n-ERR wrong number of arguments for 'sentinel|master' command\r\n-NOAUTH Authentication required.\r\n-NOAUTH Authentication required.\r\n";
      expect(await client.take(wanted)).to.equal(wanted);
    });

    const LOGINS: readonly [words: string[], reply: RegExp][] = [
      [['AUTH', 'secret'], /^\+OK/],
      [['AUTH', 'default', 'secret'], /^\+OK/],
      [['AUTH', 'wrong'], /^-WRONGPASS /],
      [['AUTH', 'other', 'secret'], /^-WRONGPASS /],
      [['HELLO', '3', 'AUTH', 'default', 'secret', 'SETNAME', 'me'], /^%6/],
      [['HELLO', '3', 'AUTH', 'default', 'wrong'], /^-WRONGPASS /],
      [['HELLO', '3'], /^%6/],
    ];
    for (const [words, reply] of LOGINS) {
      it(`${words.join(' ')} gets the reply ${reply.source}`, async () => {
        const client = await bed.client();
        expect(await client.ask(...words)).to.match(reply);
        const isIn = words.includes('AUTH') && !reply.source.startsWith('^-');
        expect(await client.ask('CLIENT', 'KILL', 'ID', '99')).to.equal(
          isIn ? ':0\r\n' : '-NOAUTH Authentication required.\r\n',
        );
      });
    }

    it('authentication lifts the strict limits, even within one packet', async () => {
      const strict = await bed.client();
      strict.command(...Array.from({ length: 33 }, () => 'PING'));
      expect(await strict.rest()).to.equal('-ERR Protocol error: unauthenticated multibulk length\r\n');
      const client = await bed.client();
      client.write(`AUTH secret\r\n*2\r\n$4\r\nPING\r\n$20000\r\n${'x'.repeat(20_000)}\r\n`);
      const wanted = `+OK\r\n$20000\r\n${'x'.repeat(20_000)}\r\n`;
      expect(await client.take(wanted)).to.equal(wanted);
    });
  });

  it('a protocol error is reported, then the connection is closed', async () => {
    const client = await bed.client();
    client.write('PING\r\n*1\r\n+x\r\nPING\r\n');
    expect(await client.rest()).to.equal("+PONG\r\n-ERR Protocol error: expected '$', got '+'\r\n");
  });

  for (const word of ['POST / HTTP/1.1', 'Host: there', 'host: there']) {
    it(`a request that begins with ${word} closes the connection without a reply`, async () => {
      const client = await bed.client();
      client.write(`${word}\r\nPING\r\n`);
      expect(await client.rest()).to.equal('');
    });
  }

  describe('subscriptions', () => {
    it('are confirmed one by one, with a running count', async () => {
      const client = await bed.client();
      client.write(
        'SUBSCRIBE a b\r\nPSUBSCRIBE +*\r\nUNSUBSCRIBE\r\nPUNSUBSCRIBE x\r\nPUNSUBSCRIBE\r\nPUNSUBSCRIBE\r\n',
      );
      const row = (kind: string, name: string, count: number): string =>
        `*3\r\n$${kind.length}\r\n${kind}\r\n${name}:${count}\r\n`;
      const name = (text: string): string => `$${text.length}\r\n${text}\r\n`;
      const wanted = [
        row('subscribe', name('a'), 1),
        row('subscribe', name('b'), 2),
        row('psubscribe', name('+*'), 3),
        row('unsubscribe', name('a'), 2),
        row('unsubscribe', name('b'), 1),
        row('punsubscribe', name('x'), 1),
        row('punsubscribe', name('+*'), 0),
        row('punsubscribe', '$-1\r\n', 0),
      ].join('');
      expect(await client.take(wanted)).to.equal(wanted);
    });

    it('receive events by channel and by pattern', async () => {
      const client = await bed.client();
      await client.ask('HELLO', '3');
      await client.ask('SUBSCRIBE', '+switch-master');
      await client.ask('PSUBSCRIBE', '*master');
      bed.supervisor.emitEvent('telemetry', { kind: 'monitorResumed' });
      bed.supervisor.emitEvent('telemetry', {
        kind: 'masterChanged',
        former: serverId('10.0.0.5:1'),
        master: serverId('10.0.0.6:2'),
      });
      const payload = '$31\r\ntelemetry 10.0.0.5 1 10.0.0.6 2\r\n';
      const wanted = `>3\r\n$7\r\nmessage\r\n$14\r\n+switch-master\r\n${payload}>4\r\n$8\r\npmessage\r\n$7\r\n*master\r\n$14\r\n+switch-master\r\n${payload}`;
      expect(await client.take(wanted)).to.equal(wanted);
    });

    it('block other commands of a RESP2 client until the last one is removed', async () => {
      const client = await bed.client();
      client.write('SUBSCRIBE a\r\nPING\r\nPING x\r\nCLIENT ID\r\nUNSUBSCRIBE\r\nCLIENT ID\r\n');
      const wanted = [
        '*3\r\n$9\r\nsubscribe\r\n$1\r\na\r\n:1\r\n',
        '*2\r\n$4\r\npong\r\n$0\r\n\r\n*2\r\n$4\r\npong\r\n$1\r\nx\r\n',
        "-ERR Can't execute 'client|id': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this context\r\n",
        '*3\r\n$11\r\nunsubscribe\r\n$1\r\na\r\n:0\r\n:1\r\n',
      ].join('');
      expect(await client.take(wanted)).to.equal(wanted);
    });

    it('are limited', async () => {
      const client = await bed.client();
      const names = Array.from({ length: 60 }, (_, place) => `c${place}`);
      await client.ask('HELLO', '3');
      await client.ask('SUBSCRIBE', ...names);
      expect(await client.ask('PSUBSCRIBE', 'a', 'b', 'c', 'd', 'e')).to.match(
        /^-ERR too many subscriptions: the maximum is 64\./,
      );
      expect(await client.ask('PSUBSCRIBE', 'x'.repeat(129))).to.equal('-ERR channel name is too long\r\n');
      expect(await client.ask('INFO', 'stats')).to.include('pubsub_channels:60\r\npubsub_patterns:0\r\n');
    });

    it('are counted by name until their last subscriber disconnects', async () => {
      const [first, second, other] = [await bed.client(), await bed.client(), await bed.client()];
      for (const client of [first, second]) client.write('PSUBSCRIBE * +*\r\nSUBSCRIBE +sdown\r\nPING\r\n');
      for (const client of [first, second]) await client.take('*3'.repeat(60));
      const counts = async () => /pubsub_channels:\d+\r\npubsub_patterns:\d+/.exec(await other.ask('INFO'))?.[0];
      expect(await counts()).to.equal('pubsub_channels:1\r\npubsub_patterns:2');
      first.write('PUNSUBSCRIBE\r\n');
      first.close();
      await waitFor('the first to be gone', async () => (await other.ask('INFO')).includes('pubsub_clients:1\r\n'));
      expect(await counts()).to.equal('pubsub_channels:1\r\npubsub_patterns:2');
      second.close();
      await waitFor('the second to be gone', async () => (await other.ask('INFO')).includes('pubsub_clients:0\r\n'));
      expect(await counts()).to.equal('pubsub_channels:0\r\npubsub_patterns:0');
    });
  });

  it('a subscriber that does not read is disconnected', async () => {
    // The other client logs in first, because until then the limits of its sender could close it during the flood.
    const [client, other] = [await bed.client(), await bed.client()];
    await client.ask('HELLO', '3');
    await client.ask('PSUBSCRIBE', '*');
    client.socket.pause();
    const order = [serverId('x'.repeat(1_048_576))];
    for (let sent = 0; sent < 40; sent += 1) bed.supervisor.emitEvent('telemetry', { kind: 'orderChanged', order });
    await waitFor('no subscriber', async () => (await other.ask('CLIENT', 'LIST', 'TYPE', 'pubsub')) === '$0\r\n\r\n');
  });

  it('the server stops reading from a client that does not read its replies', async () => {
    const client = await bed.client();
    client.socket.pause();
    const word = 'x'.repeat(100_000);
    const request = `*2\r\n$4\r\nPING\r\n$${word.length}\r\n${word}\r\n`;
    for (let sent = 0; sent < 300; sent += 1) client.write(request);
    const other = await bed.client();
    expect(await other.ask('PING')).to.equal('+PONG\r\n');
    const answers = `$${word.length}\r\n${word}\r\n`.repeat(300);
    client.socket.resume();
    expect((await client.take(answers)) === answers).to.equal(true);
  });

  it('a client over the limit is refused, and can connect later', async () => {
    await bed.restart({ maxClients: 1, password: 'secret' });
    const first = await bed.client();
    expect(await first.ask('AUTH', 'secret')).to.equal('+OK\r\n');
    const second = await bed.client();
    expect(await second.rest()).to.equal('-ERR max number of clients reached\r\n');
    expect(await first.ask('INFO', 'stats')).to.include('rejected_connections:1\r\n');
    first.command('QUIT');
    await first.rest();
    // The server may learn a moment later that the first client has gone.
    await waitFor('a free place', async () => (await (await bed.client()).ask('PING')) === '+PONG\r\n');
  });

  it('QUORATE LINK hands over the connection, and runs no command that follows', async () => {
    const taken: { socket: Socket; args: string[] }[] = [];
    await bed.restart({
      password: 'secret',
      acceptPeer: (socket, args) => void taken.push({ socket, args }),
    });
    const client = await bed.client();
    client.write('quorate link 1 opening\r\nPING\r\n');
    client.socket.end();
    expect(await client.rest()).to.equal('');
    expect(taken).to.have.length(1);
    expect(taken[0]?.args).to.deep.equal(['quorate', 'link', '1', 'opening']);
    const listeners = ['data', 'error', 'drain'].map((event) => taken[0]?.socket.listenerCount(event));
    expect(listeners).to.deep.equal([0, 0, 0]);
    const other = await bed.client();
    expect(await other.ask('AUTH', 'secret')).to.equal('+OK\r\n');
    taken[0]?.socket.destroy();
  });

  it('a port that is in use is reported with its address', async () => {
    const { port } = bed.server;
    expect(await refusal(startTestServer({ port }))).to.include({
      code: 'E_PORT_IN_USE',
      message: `port in use: 127.0.0.1:${port}`,
    });
  });

  it('an address that is not local is reported', async () => {
    expect(await refusal(startTestServer({ host: '203.0.113.1', port: 26379 }))).to.include({ code: 'E_LISTEN' });
  });

  it('close disconnects every client and frees the port', async () => {
    const client = await bed.client();
    const { port } = bed.server;
    await client.ask('PING');
    await bed.server.close();
    expect(await client.rest()).to.equal('');
    expect(bed.supervisor.listeners.size).to.equal(0);
    const next = createServer();
    await new Promise<void>((resolve) => next.listen(port, '127.0.0.1', resolve));
    await new Promise((resolve) => next.close(resolve));
  });
});
