import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { json } from 'node:stream/consumers';
import { expect } from 'chai';
import { CommandAgent } from '../../../../src/engines/command/agent.js';
import { agentHeartbeatSchema } from '../../../../src/engines/command/messages.js';
import { createManualTimers } from '../../../kit/manual-timers.js';
import { useTempDirectory } from '../../../kit/temp-directory.js';
import { waitFor } from '../../../kit/wait-for.js';

const DONE = ['true'];
const CHECK = ['echo', '{"role":"master","writable":false}'];
const PROGRAMS = { check: CHECK, position: [], promote: DONE, follow: DONE, fence: DONE, unfence: DONE, reinit: [] };

describe('the agent of a command group', () => {
  const pathOf = useTempDirectory();

  it('reports from its first unfence on that it has unfenced the server, also after a fence', async () => {
    const commands = ['fence', 'unfence', 'fence'].map((kind, index) => ({ id: `c${index}`, kind }));
    /** By the last command that the agent has finished. */
    const reported = new Map<string | undefined, boolean | undefined>();
    const respond = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
      const { done, was_unfenced } = agentHeartbeatSchema.parse(await json(request));
      reported.set(done?.id, was_unfenced);
      const command = commands[commands.findIndex(({ id }) => id === done?.id) + 1];
      if (command !== undefined) response.end(JSON.stringify({ valid_ms: 5000, command }));
    };
    const monitor = createServer((request, response) => void respond(request, response));
    await once(monitor.listen(pathOf('socket')), 'listening');
    const [control, timers] = [new AbortController(), createManualTimers()];
    const settings = { ...PROGRAMS, check_interval: 500, timeout: 3000 };
    const options = { settings, timers, leaseMs: 5000, env: process.env, isListed: () => true, say: () => undefined };
    void new CommandAgent({ ...options, socket: pathOf('socket'), signal: control.signal }).run();
    try {
      await waitFor('the last command', () => reported.has('c2'));
      expect([undefined, 'c1', 'c2'].map((id) => reported.get(id))).to.deep.equal([false, true, true]);
    } finally {
      control.abort();
      monitor.close();
    }
  });
});
