import { PassThrough } from 'node:stream';
import type { ReadStream, WriteStream } from 'node:tty';
import { expect } from 'chai';
import type { GroupDocument } from '../../../../src/api/group.js';
import type { Io } from '../../../../src/cli/terminal/io.js';
import { AppError } from '../../../../src/platform/errors.js';
import { systemTimers } from '../../../../src/platform/timers.js';
import { sampleSnapshot } from '../../../kit/monitor/sample-snapshot.js';
import { waitFor } from '../../../kit/wait-for.js';
import { S } from '../../../kit/worlds/lab.js';
import { useHttpBed } from '../../ports/http/use-http-bed.js';
import { ts, type TsResult } from '../ts-bed.js';

/** An in-memory terminal and its screen contents. */
function createTerminal() {
  const modes: boolean[] = [];
  const input = Object.assign(new PassThrough(), { setRawMode: (isRaw: boolean) => modes.push(isRaw) });
  let text = '';
  const output = Object.assign(new PassThrough(), { columns: 80, rows: 24 });
  output.on('data', (chunk: Buffer) => (text = chunk.toString()));
  const terminal = {
    input: input as unknown as ReadStream,
    output: output as unknown as WriteStream,
    atExit: () => undefined,
  };
  return { terminal, modes, type: (keys: string) => input.write(keys), screen: () => text, output };
}

describe('ts watch', () => {
  const [bed, next] = [useHttpBed(), useHttpBed()];
  const watch = (words: readonly string[], surroundings?: Partial<Io>) =>
    ts(['watch', ...words, '--monitor', bed.address, '--monitor', next.address], surroundings);

  /** Runs it while the operator does something, and then quits. */
  async function whileWatching(
    action: (terminal: ReturnType<typeof createTerminal>) => Promise<void>,
  ): Promise<TsResult> {
    const opened = createTerminal();
    const run = watch(['--interval', '0.1'], { openTerminal: () => opened.terminal });
    await waitFor('the first table', () => opened.screen().includes('> 10.0.0.5  master'));
    await action(opened);
    opened.type('q');
    const result = await run;
    expect(opened.modes).to.deep.equal([true, false]);
    return result;
  }

  it('shows changes as they occur', async () => {
    const result = await whileWatching(async ({ screen }) => {
      bed.supervisor.snapshots = [sampleSnapshot({ hasQuorum: false })];
      await waitFor('the new state', () => screen().includes('telemetry: no-quorum'));
    });
    expect(result).to.deep.equal({ exitCode: 0, stdout: '', stderr: '' });
  });

  it('starts with all groups if there are several, and opens the selected one', async () => {
    bed.supervisor.snapshots = [sampleSnapshot(), sampleSnapshot({ group: 'billing' })];
    const { terminal, screen, type } = createTerminal();
    const run = watch(['--interval', '0.1'], { openTerminal: () => terminal });
    await waitFor('the list', () => /> telemetry +redis[^]* billing +redis/.test(screen()));
    type('j\r');
    await waitFor('the group', () => screen().includes('billing: ok'));
    type('a');
    await waitFor('the list again', () => screen().includes('> billing'));
    type('q');
    expect((await run).exitCode).to.equal(0);
  });

  it('continues with another monitor when one does not respond, and reports it', async () => {
    await whileWatching(async ({ screen }) => {
      await bed.server.close();
      await waitFor('the message', () =>
        screen().includes(`${bed.address} did not respond. Switched to ${next.address}.`),
      );
      expect(screen()).to.include(`From ${next.address}, 0s ago.`);
    });
  });

  it('reports why its snapshot is stale when no monitor responds', async () => {
    await whileWatching(async ({ screen }) => {
      for (const { server } of [bed, next]) await server.close();
      await waitFor('the reason', () => /STALE: data is \ds old; no monitor responded:/.test(screen()));
      expect(screen()).to.include('connection refused').and.to.include('> 10.0.0.5  master');
    });
  });

  /** Starts a switchover and waits for its preview. */
  async function startSwitchover({ type, screen }: ReturnType<typeof createTerminal>): Promise<void> {
    bed.supervisor.preview = () => ({ kind: 'switchover', master: S(6), former: S(5), timeoutMs: 5000 });
    type('m');
    await waitFor('the preview', () => screen().includes('10.0.0.6:6379 would become the master'));
    expect(bed.supervisor.requests).to.deep.equal([]);
  }

  it('previews a change, applies it once confirmed, and shows the result', async () => {
    await whileWatching(async (terminal) => {
      await startSwitchover(terminal);
      terminal.type('y');
      await waitFor('the answer', () => terminal.screen().includes('the order is set'));
      expect(bed.supervisor.requests).to.deep.equal([
        { group: 'telemetry', change: { kind: 'failover', acceptLossBytes: 0, isPlanned: true } },
      ]);
    });
  });

  it('shows why a change was refused', async () => {
    await whileWatching(async (terminal) => {
      bed.supervisor.answer = { isDone: false, code: 'E_BUSY', text: 'another change is under way' };
      await startSwitchover(terminal);
      terminal.type('y');
      await waitFor('the refusal', () => terminal.screen().includes('another change is under way [E_BUSY]'));
    });
  });

  it('reports that a change may still complete if the operator quits early', async () => {
    const { stderr } = await whileWatching(async (terminal) => {
      bed.supervisor.answer = new Promise(() => undefined);
      await startSwitchover(terminal);
      terminal.type('y');
      await waitFor('the request', () => bed.supervisor.requests.length > 0);
    });
    expect(stderr).to.equal('ts: interrupted, but the monitors may still complete the change: see ts show server\n');
  });

  it('redraws when the terminal is resized', async () => {
    await whileWatching(async ({ screen, output }) => {
      Object.assign(output, { columns: 40 }).emit('resize');
      await waitFor('the narrow screen', () => screen().endsWith('Enter details'));
    });
  });

  it('suggests another command if there is no terminal', async () => {
    const { exitCode, stderr } = await watch([], { openTerminal: () => null });
    expect([exitCode, stderr]).to.deep.equal([
      64,
      'ts: ts watch requires a terminal [E_USAGE]\nWithout one, use ts watch --json or ts show server.\n',
    ]);
  });

  it('--json prints one line at each refresh, and needs no terminal', async () => {
    let refreshes = 0;
    const after: typeof systemTimers.after = (ms, run) => {
      if (ms !== 7000) return systemTimers.after(ms, run);
      if (++refreshes === 2) throw new AppError('E_TIMEOUT', 'the test is over');
      bed.supervisor.snapshots = [sampleSnapshot({ hasQuorum: false })];
      return systemTimers.after(0, run);
    };
    const { stdout } = await watch(['--json', '--interval', '7'], { timers: { ...systemTimers, after } });
    const lines = stdout.trimEnd().split('\n');
    expect(lines.map((line) => (JSON.parse(line) as { groups: GroupDocument[] }).groups[0]?.has_quorum)).to.deep.equal([
      true,
      false,
    ]);
  });

  for (const interval of ['0', '1s', '-1', '4000']) {
    it(`refuses an interval of ${interval}`, async () => {
      const { exitCode, stderr } = await watch(['--interval', interval]);
      expect(exitCode).to.equal(64);
      expect(stderr).to.include(`--interval must be a number of seconds from 0.1 to 3600, not "${interval}"`);
    });
  }
});
