import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { createServer, type Server, type Socket } from 'node:net';
import { expect } from 'chai';
import { openLineCoprocess, type LineCoprocess } from '../../../../src/platform/processes/coprocess.js';
import { waitFor } from '../../../kit/wait-for.js';
import { createManualTimers } from '../../../kit/manual-timers.js';
import { useTempDirectory } from '../../../kit/temp-directory.js';

const TIMEOUT_MS = 1000;

describe('a socket-activated coprocess', () => {
  const at = useTempDirectory();
  const path = () => at('program');
  let server: Server;
  let connections: Socket[];
  let program: LineCoprocess;

  /** Emulates socket activation with an echo server. */
  beforeEach(async () => {
    connections = [];
    server = createServer((socket) => {
      // A client that has timed out is gone before its echo.
      connections.push(socket.on('data', (bytes) => socket.write(bytes)).on('error', () => socket.destroy()));
    });
    await once(server.listen(path()), 'listening');
  });
  afterEach(async () => {
    await program.close();
    await new Promise((resolve) => server.close(resolve));
  });

  const open = (socket = path()) => {
    const timers = createManualTimers();
    const ends: string[] = [];
    const launcher = { name: 'quorate-x', command: ['/nothing'], socket } as const;
    program = openLineCoprocess({
      launcher,
      timers,
      startTimeoutMs: 10_000,
      onEnd: (reason) => void ends.push(reason),
    });
    return { timers, ends };
  };

  it('responds, and reconnects after a delay if the program exits', async () => {
    const { timers } = open();
    expect(await program.ask('one', TIMEOUT_MS)).to.deep.equal({ isAnswered: true, line: 'one' });
    connections[0]?.destroy();
    const reason = "quorate-x: it closed the connection; see journalctl -u 'quorate-x@*'";
    await waitFor('the end', async () => !(await program.ask('two', TIMEOUT_MS)).isAnswered);
    expect(await program.ask('two', TIMEOUT_MS)).to.deep.equal({ isAnswered: false, reason });
    timers.advance(500);
    expect(await program.ask('three', TIMEOUT_MS)).to.deep.equal({ isAnswered: true, line: 'three' });
    expect(connections).to.have.length(2);
  });

  it('tells a timeout from an exit of the program', async () => {
    const { timers, ends } = open();
    await program.ask('one', TIMEOUT_MS);
    connections[0]?.removeAllListeners('data');
    void program.ask('two', TIMEOUT_MS);
    timers.advance(TIMEOUT_MS);
    await waitFor('the first end', () => ends.length === 1);
    await program.ask('three', TIMEOUT_MS);
    connections[1]?.destroy();
    await waitFor('the second end', () => ends.length === 2);
    expect(ends.join('\n')).to.match(/^it did not respond in time.*\nit closed the connection/);
  });

  it('is not replaced if its reply has arrived, but has not been read', async () => {
    const { timers } = open();
    await program.ask('one', TIMEOUT_MS);
    // As after a stall of this process, the timeout comes before the sockets are read.
    connections[0]?.once('data', () => setImmediate(() => timers.advance(TIMEOUT_MS)));
    expect(await program.ask('two', TIMEOUT_MS)).to.deep.equal({ isAnswered: true, line: 'two' });
  });

  it('is not replaced while it works through earlier requests', async () => {
    const { timers } = open();
    await program.ask('one', TIMEOUT_MS);
    connections[0]?.removeAllListeners('data');
    const [two, three] = [program.ask('two', TIMEOUT_MS), program.ask('three', TIMEOUT_MS)];
    const four = program.ask('four', 2 * TIMEOUT_MS);
    connections[0]?.write('two\n');
    await two;
    timers.advance(TIMEOUT_MS);
    expect(await three).to.include({ isAnswered: false });
    connections[0]?.write('three\nfour\n');
    expect(await four).to.deep.equal({ isAnswered: true, line: 'four' });
  });

  it('is not replaced while it starts, and its late reply is not taken for the next one', async () => {
    const { timers, ends } = open();
    const early = program.ask('one', TIMEOUT_MS);
    timers.advance(TIMEOUT_MS);
    expect((await early).isAnswered).to.equal(false);
    expect(await program.ask('two', TIMEOUT_MS)).to.deep.equal({ isAnswered: true, line: 'two' });
    expect([ends, connections.length]).to.deep.equal([[], 1]);
  });

  it('is replaced if it never finishes starting', async () => {
    const { timers, ends } = open();
    void program.ask('one', 10_000);
    timers.advance(10_000);
    await waitFor('the end', () => ends.length === 1);
  });

  it('reports why it is unreachable', async () => {
    open(at('absent'));
    const answer = await program.ask('one', TIMEOUT_MS);
    expect(answer.isAnswered ? '' : answer.reason).to.include(`ENOENT ${at('absent')}`);
    expect(existsSync(at('absent'))).to.equal(false);
  });
});
