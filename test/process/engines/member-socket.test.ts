import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { Connection } from 'quorate-client';
import * as z from 'zod/mini';
import { MemberSocket } from '../../../src/engines/member/member-socket.js';
import { systemTimers as timers } from '../../../src/platform/timers.js';

describe('the socket of a local program', () => {
  it('finds the program responsive although the probes of other monitors answer each request at once', async () => {
    const directory = mkdtempSync(join(tmpdir(), 'quorate-member-'));
    const path = join(directory, 'socket');
    const socket: MemberSocket<unknown> = new MemberSocket({
      path,
      timers,
      periodMs: () => 1000,
      schema: z.unknown(),
      admit: () => null,
      onHeartbeat: () => socket.notify(),
      onEnd: () => undefined,
      respond: () => ({}),
    });
    const program = new Connection(path);
    try {
      await socket.listen();
      await program.send({});
      socket.notify();
      const probe = socket.isResponsive(10_000);
      await program.send({});
      await program.send({});
      expect(await probe).to.equal(true);
      expect(await socket.isResponsive(20), 'once it stops polling').to.equal(false);
    } finally {
      program.close();
      socket.close();
      rmSync(directory, { recursive: true });
    }
  });
});
