import { expect } from 'chai';
import { epoch, monitorId, serverId } from '../../../../sentinel/index.js';
import { logEvents } from '../../../../src/monitor/events/event-log.js';
import { createFakeSupervisor } from '../../../kit/monitor/fake-supervisor.js';
import { NOW_UNIX_MS } from '../../../kit/monitor/sample-snapshot.js';
import { createManualTimers } from '../../../kit/manual-timers.js';

const MASTER = serverId('10.0.0.5:6379');
const REPLICA = serverId('10.0.0.6:6379');

describe('event-log', () => {
  const setUp = () => {
    const lines: Record<string, unknown>[] = [];
    const [supervisor, timers] = [createFakeSupervisor(), createManualTimers()];
    const log = { info: (fields: object) => void lines.push({ ...fields }) };
    const stop = logEvents({ supervisor, log, timers });
    const emit = (kind: 'serverUp' | 'serverRestarted', server = REPLICA) =>
      supervisor.emitEvent('telemetry', { kind, server, master: MASTER });
    return { lines, supervisor, timers, stop, emit };
  };

  it('has a line for each event', () => {
    const { lines, emit } = setUp();
    for (let n = 0; n < 3; n += 1) emit('serverUp');
    expect(lines.map(({ event }) => event)).to.deep.equal(['server-up', 'server-up', 'server-up']);
    const id = `telemetry/1/1/server-up/10.0.0.5:26379/${NOW_UNIX_MS}`;
    expect(lines[0]).to.include({ group: 'telemetry', id, atUnixMs: NOW_UNIX_MS, master: MASTER, server: REPLICA });
  });

  it('counts verbose events beyond a limit, and still logs the others', () => {
    const { lines, supervisor, timers, emit } = setUp();
    for (let n = 0; n < 1005; n += 1) supervisor.emitEvent('telemetry', { kind: 'epochPromised', epoch: epoch(n) });
    emit('serverUp');
    timers.advance(10_000);
    expect([lines.length, lines.at(-2)?.['event'], lines.at(-1)]).to.deep.equal([1002, 'server-up', { count: 5 }]);
  });

  it('has the data of the event, and distinguishes the monitor in the event from the monitor that writes the log', () => {
    const { lines, supervisor } = setUp();
    const monitor = monitorId('10.0.0.6:26379');
    supervisor.emitEvent('telemetry', { kind: 'epochIgnored', epoch: epoch(9000), monitor, promised: epoch(3) });
    expect(lines[0]).to.include({
      event: 'epoch-ignored',
      epoch: 9000,
      promised: 3,
      aboutMonitor: monitor,
      text: '10.0.0.6:26379 sent epoch 9000, far above 3: ignored',
    });
    expect(lines[0]).not.to.have.any.keys('monitor', 'kind');
  });

  it('counts the restarts of a server that restarts repeatedly', () => {
    const { lines, timers, emit } = setUp();
    for (let n = 0; n < 1000; n += 1) emit('serverRestarted');
    emit('serverRestarted', MASTER);
    expect(lines).to.have.length(2);
    timers.advance(60_000);
    expect(lines).to.have.length(3);
    expect(lines[2]).to.include({ event: 'server-restarted', times: 999 });
  });

  it('leaves no timer when it is closed', () => {
    const { supervisor, timers, stop, emit } = setUp();
    emit('serverRestarted');
    stop();
    expect([supervisor.listeners.size, timers.waiting().length]).to.deep.equal([0, 0]);
  });
});
