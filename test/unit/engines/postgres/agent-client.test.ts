import { once } from 'node:events';
import { createServer, type Server, type Socket } from 'node:net';
import { expect } from 'chai';
import { AgentLink } from '../../../../src/engines/postgres/agent-link/client.js';
import { onEachLine } from '../../../../src/platform/lines.js';
import { systemTimers as timers } from '../../../../src/platform/timers.js';
import { useTempDirectory } from '../../../kit/temp-directory.js';

const COMMAND = { kind: 'status', group: null } as const;
const DONE = '{"kind":"done"}\n';

describe('a persistent connection to the agent', () => {
  const at = useTempDirectory();
  let server: Server;
  let link: AgentLink;
  let sockets: Socket[];
  let onCommand: (socket: Socket) => void;

  beforeEach(async () => {
    sockets = [];
    onCommand = (socket) => socket.write(DONE);
    server = createServer((socket) => {
      sockets.push(socket.on('error', () => undefined));
      onEachLine(socket, () => onCommand(socket));
    });
    await once(server.listen(at('socket')), 'listening');
    link = new AgentLink({ socket: at('socket'), timers });
  });

  afterEach(() => {
    link.close();
    server.close();
  });

  it('serves commands sequentially', async () => {
    for (let n = 0; n < 3; n++) expect(await link.send(COMMAND, 5000)).to.deep.equal({ kind: 'done' });
    expect(sockets).to.have.length(1);
  });

  it('does not mistake a late response for that of the next command', async () => {
    onCommand = () => undefined;
    expect(await link.send(COMMAND, 50)).to.include({ kind: 'timeout' });
    onCommand = (socket) => socket.write(socket === sockets[0] ? DONE : '{"kind":"failed","reason":"new"}\n');
    expect(await link.send(COMMAND, 5000)).to.deep.equal({ kind: 'failed', reason: 'new' });
  });

  it('works with an agent that closes each connection after its response', async () => {
    onCommand = (socket) => socket.end(DONE);
    for (let n = 0; n < 3; n++) expect(await link.send(COMMAND, 5000)).to.deep.equal({ kind: 'done' });
  });

  it('is not reopened after it is closed', async () => {
    link.close();
    expect(await link.send(COMMAND, 5000)).to.include({ kind: 'absent' });
  });

  it('detects that the agent has exited, and connects to its replacement', async () => {
    onCommand = (socket) => socket.destroy();
    expect(await link.send(COMMAND, 5000)).to.include({ kind: 'absent' });
    onCommand = (socket) => socket.write(DONE);
    expect(await link.send(COMMAND, 5000)).to.deep.equal({ kind: 'done' });
  });
});
