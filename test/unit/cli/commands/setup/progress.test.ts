import { expect } from 'chai';
import { monitorId, serverId } from '../../../../../sentinel/index.js';
import type { HostOptions } from '../../../../../src/cli/commands/setup/host.js';
import { Progress } from '../../../../../src/cli/commands/setup/progress.js';
import { systemTimers } from '../../../../../src/platform/timers.js';
import { sampleServer, sampleSnapshot } from '../../../../kit/monitor/sample-snapshot.js';
import { useHttpBed } from '../../../ports/http/use-http-bed.js';

describe('waiting for the server of a joining host', () => {
  const bed = useHttpBed();

  /** Four seconds pass between two polls. Returns what was printed. */
  async function awaitServer(snapshotAt: (poll: number) => ReturnType<typeof sampleSnapshot>): Promise<string> {
    let [nowMs, printed] = [0, ''];
    bed.supervisor.snapshot = () => snapshotAt(nowMs / 4000);
    const after = (ms: number, run: () => void) => {
      if (ms > 200) return systemTimers.after(ms, run);
      nowMs += 4000;
      return systemTimers.after(0, run);
    };
    const stdout = { write: (text: string) => (printed += text) };
    const io = { stdout, stderr: stdout, env: {}, configFile: '/nonexistent', timers: { nowMs: () => nowMs, after } };
    const progress = new Progress(io, { timeout: '60' } as HostOptions);
    await progress.awaitServer({ monitor: [bed.address] }, { group: 'telemetry', address: '10.0.0.6' });
    return printed;
  }

  it('prints a note that lasts, once and before the timeout, and none that passes', async () => {
    const server = serverId('10.0.0.6:6379');
    const waiting = (detail: string) =>
      sampleSnapshot({
        servers: [sampleServer({ server, role: 'replica', status: { kind: 'suspect', evidence: 'refused' } })],
        notes: [{ kind: 'serverFaulty', server, detail, seenBy: monitorId('10.0.0.6:26379') }],
      });
    const ready = sampleSnapshot({ servers: [sampleServer({ server, role: 'replica' })] });
    const course = [waiting('is being inspected'), ...Array(4).fill(waiting('failed to start')), ready];
    expect(await awaitServer((poll) => course[poll])).to.match(/^telemetry: [^\n]*failed to start[^\n]*\n$/);
  });

  it('ends before the timeout for a replica that stays unlike its master, and says so', async () => {
    const status = { kind: 'concern', word: 'not promotable' } as const;
    const unlike = sampleServer({ server: serverId('10.0.0.6:6379'), role: 'replica', status });
    expect(await awaitServer(() => sampleSnapshot({ servers: [unlike] }))).to.equal('telemetry: not promotable\n');
  });
});
