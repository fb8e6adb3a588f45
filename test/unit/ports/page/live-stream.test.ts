import { expect } from 'chai';
import { monitorId } from '../../../../sentinel/index.js';
import { LiveStream, type Viewer } from '../../../../src/ports/page/live-stream.js';
import { createManualTimers } from '../../../kit/manual-timers.js';
import { createFakeSupervisor } from '../../../kit/monitor/fake-supervisor.js';
import { NOW_UNIX_MS, sampleSnapshot } from '../../../kit/monitor/sample-snapshot.js';

const PEER = monitorId('10.0.0.6:26379');
const BILLING = sampleSnapshot({ group: 'billing' });

/** A stream of two groups, on a manual clock. */
function createBed() {
  const timers = createManualTimers();
  const supervisor = createFakeSupervisor([sampleSnapshot(), BILLING]);
  const stream = new LiveStream({
    supervisor,
    scheduler: { schedule: (_sender, work) => void work(() => false) },
    lag: { lags: () => new Map() },
    timers,
    nowUnixMs: () => NOW_UNIX_MS + timers.nowMs(),
  });
  return { timers, supervisor, view: (group: string | null = null) => view(stream, group) };
}

/** A viewer that summarizes each message, as in `overview billing`. */
function view(stream: LiveStream, group: string | null) {
  let text = '';
  let leave = (): void => undefined;
  const response = {
    writableNeedDrain: false,
    write: (chunk: string) => (text += chunk) !== '',
    once: (_event: string, run: () => void) => void (leave = run),
  };
  stream.serve({ sender: '10.0.0.1', group, response: response as unknown as Viewer['response'] });
  return {
    response,
    leave: () => leave(),
    /** The messages since the last call. */
    read: (): string[] => {
      const messages = [...text.matchAll(/^event: (\S+)\ndata: (.*)\n\n/gm)];
      text = '';
      return messages.map(([, event, data = '']) => {
        const content: unknown = JSON.parse(data);
        return typeof content === 'object' && content !== null && 'group' in content
          ? `${event} ${String(content.group)}`
          : `${event}`;
      });
    },
  };
}

describe('the live stream', () => {
  it('begins with an overview of all groups, and then sends only the time while nothing changes', () => {
    const { timers, view } = createBed();
    const viewer = view();
    expect(viewer.read()).to.deep.equal(['overview telemetry', 'overview billing', 'status', 'now']);
    timers.advance(1000);
    expect(viewer.read()).to.deep.equal(['now']);
  });

  it('sends the details of a group to its viewers whenever they change', () => {
    const { timers, view } = createBed();
    view();
    const viewer = view('billing');
    const parts = ['group billing', 'change', 'history', 'lag', 'addresses billing'];
    expect(viewer.read()).to.deep.equal(['overview telemetry', 'overview billing', 'status', ...parts, 'now']);
    timers.advance(1000);
    expect(viewer.read()).to.deep.equal(['group billing', 'now']);
  });

  it('delivers a change within 50 ms of its event', () => {
    const { supervisor, timers, view } = createBed();
    const viewer = view();
    viewer.read();
    supervisor.snapshots = [sampleSnapshot({ phase: 'promoting' }), BILLING];
    supervisor.emitEvent('telemetry', { kind: 'monitorConnected', monitor: PEER });
    supervisor.emitEvent('telemetry', { kind: 'monitorConnected', monitor: PEER });
    timers.advance(50);
    expect(viewer.read()).to.deep.equal(['overview telemetry', 'status', 'now']);
  });

  it('sends nothing to a client that does not read, and later only the latest state', () => {
    const { supervisor, timers, view } = createBed();
    const viewer = view();
    viewer.read();
    viewer.response.writableNeedDrain = true;
    for (const phase of ['promoting', 'stable', 'switchover'] as const) {
      supervisor.snapshots = [sampleSnapshot({ phase }), BILLING];
      timers.advance(1000);
    }
    expect(viewer.read()).to.deep.equal([]);
    viewer.response.writableNeedDrain = false;
    timers.advance(1000);
    expect(viewer.read()).to.deep.equal(['overview telemetry', 'status', 'now']);
  });

  it('refreshes hundreds of groups in batches, and sends something every second', () => {
    const { supervisor, timers, view } = createBed();
    const groupsIn = (phase: 'stable' | 'switchover') =>
      Array.from({ length: 450 }, (_, n) => sampleSnapshot({ group: `g${n}`, phase }));
    supervisor.snapshots = groupsIn('stable');
    const viewer = view();
    expect(viewer.read()).to.have.length(452);
    supervisor.snapshots = groupsIn('switchover');
    const counts = [1, 2, 3].map(() => {
      timers.advance(1000);
      return viewer.read().length;
    });
    expect(counts).to.have.members([202, 202, 52]);
  });

  it('announces a new group, and forgets a removed one', () => {
    const { supervisor, timers, view } = createBed();
    const viewer = view();
    viewer.read();
    supervisor.snapshots = [BILLING, sampleSnapshot({ group: 'search' })];
    timers.advance(1000);
    expect(viewer.read()).to.have.members(['overview search', 'status', 'now']);
    expect(view().read()).to.have.members(['overview billing', 'overview search', 'status', 'now']);
  });

  it('does nothing without viewers', () => {
    const { supervisor, timers, view } = createBed();
    const viewers = [view(), view('billing')];
    for (const viewer of viewers) viewer.leave();
    expect([timers.waiting(), supervisor.listeners.size]).to.deep.equal([[], 0]);
  });
});
