import { expect } from 'chai';
import { WireProgram, type WireMessage } from '../../../../../src/host/virtual-address/netlink/wire-program.js';
import { waitFor } from '../../../../kit/wait-for.js';
import { listLog } from '../../../../kit/list-log.js';
import { createManualTimers } from '../../../../kit/manual-timers.js';

/** Prints the name of its interface and echoes each message. Exits on a message on channel G. */
const ECHO = `
process.stdin.once('data', (bytes) => process.stderr.write('said ' + bytes.subarray(5, 9)));
process.stdin.on('data', (bytes) => (bytes.at(-1) === 71 ? process.exit(3) : process.stdout.write(bytes)));
`;

describe('the connection to quorate-wire', () => {
  const opened: WireProgram[] = [];

  afterEach(() => Promise.all(opened.splice(0).map((wire) => wire.close())));

  const open = (command: readonly [string, ...string[]], timers = createManualTimers()) => {
    const heard: WireMessage[] = [];
    const onMessage = (message: WireMessage) => message.channel === 'I' || heard.push(message);
    const launcher = { name: 'quorate-wire', command, socket: null };
    const wire = new WireProgram({ interfaceName: 'eth0', timers, log: listLog([]), onMessage, launcher });
    opened.push(wire);
    return { wire, heard, timers };
  };

  it('carries messages in both directions', async () => {
    const { wire, heard } = open([process.execPath, '-e', ECHO]);
    expect(wire.send('R', Buffer.from('abc'))).to.equal(true);
    await waitFor('the answer', () => heard.length === 1);
    expect(heard[0]?.bytes.toString()).to.equal('abc');
    expect(wire.problem()).to.equal(null);
  });

  it('reports why its program exited, and starts it again with the next message, but not immediately', async () => {
    const { wire, heard, timers } = open([process.execPath, '-e', ECHO]);
    wire.send('G', Buffer.alloc(0));
    await waitFor('the end of the program', () => !wire.isRunning());
    expect(wire.problem()).to.equal('quorate-wire: said eth0');
    expect(wire.send('R', Buffer.from('lost'))).to.equal(false);
    timers.advance(500);
    expect(wire.send('R', Buffer.from('abc'))).to.equal(true);
    await waitFor('the answer', () => heard.length === 1);
  });

  it('reports that its program is missing', async () => {
    const { wire } = open(['/nothing/here']);
    await waitFor('the failure', () => !wire.isRunning());
    expect(wire.problem()).to.include('ENOENT');
  });

  it('kills a program that sends invalid data', async () => {
    const { wire } = open([
      process.execPath,
      '-e',
      "process.stdout.write('\\xff'.repeat(100)); setInterval(() => 0, 1000)",
    ]);
    await waitFor('the end of the program', () => !wire.isRunning());
  });

  it('waits for its program on close, and kills it if it does not exit', async () => {
    const { wire, timers } = open([process.execPath, '-e', 'setInterval(() => 0, 1000)']);
    const closing = wire.close();
    timers.advance(500);
    await closing;
    expect(wire.isRunning()).to.equal(false);
    expect(wire.send('R', Buffer.alloc(0))).to.equal(false);
  });
});
