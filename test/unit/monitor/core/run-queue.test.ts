import { expect } from 'chai';
import type { Priority } from '../../../../sentinel/index.js';
import { RunQueue, type Task, type Waits } from '../../../../src/monitor/core/run-queue.js';

/** Each task takes `ms` of a manual clock. */
function bed(ms: number) {
  const seen = { ran: [] as string[], waits: [] as Waits[], nowMs: 0 };
  const deferred: (() => void)[] = [];
  const queue = new RunQueue({
    timers: { nowMs: () => seen.nowMs },
    defer: (run) => void deferred.push(run),
    onWaits: (waits) => void seen.waits.push(waits),
  });
  const tasks = new Map<string, Task>();
  const submit = (name: string, priority: Priority): Task => {
    const task = tasks.get(name) ?? { run: () => void (seen.ran.push(name), (seen.nowMs += ms)) };
    tasks.set(name, task);
    queue.submit(task, () => priority);
    return task;
  };
  /** Runs one turn of the event loop, and returns the tasks that ran since the last. */
  const turn = (): readonly string[] => (deferred.shift()?.(), seen.ran.splice(0));
  return { queue, seen, submit, turn };
}

describe('the queue of steps', () => {
  it('runs tasks at once while the monitor is idle', () => {
    const { seen, submit } = bed(1);
    submit('a', 'routine');
    submit('b', 'routine');
    expect(seen.ran).to.deep.equal(['a', 'b']);
  });

  it('runs a backlog most urgent first, and yields to the event loop between slices', () => {
    const { submit, turn } = bed(4);
    submit('first', 'routine');
    for (const priority of ['news', 'change', 'fence'] as const) submit(priority, priority);
    expect([turn(), turn(), turn(), turn()]).to.deep.equal([['first', 'fence'], ['change'], ['news'], []]);
  });

  it('moves a waiting task up, never down, and runs it once', () => {
    const { submit, turn } = bed(4);
    submit('first', 'news');
    submit('a', 'news');
    for (const priority of ['news', 'change', 'routine'] as const) submit('b', priority);
    expect([turn(), turn(), turn()].flat()).to.deep.equal(['first', 'b', 'a']);
  });

  it('runs a task that expects more input once, after the sockets have been read', () => {
    const { queue, seen, turn } = bed(1);
    const task = { run: () => void seen.ran.push('a') };
    for (let n = 0; n < 3; n++) queue.enqueue(task, 'change');
    expect(seen.ran).to.deep.equal([]);
    expect(turn()).to.deep.equal(['a']);
  });

  it('works off a long backlog in longer slices', () => {
    const { seen, submit, turn } = bed(4);
    for (const name of 'abcdefg') submit(name, 'change');
    seen.nowMs += 1000;
    expect(turn().join('')).to.equal('abcde');
  });

  it('gives a long backlog as much time as the other work took, up to a limit', () => {
    const { seen, submit, turn } = bed(10);
    for (let n = 0; n < 100; n++) submit(String(n), 'change');
    seen.nowMs += 10_000;
    turn();
    const tasksAfter = (otherMs: number): number => ((seen.nowMs += otherMs), turn().length);
    expect([1, 80, 1000, 1].map(tasksAfter)).to.deep.equal([2, 8, 15, 2]);
  });

  it('never starves routine tasks', () => {
    const { submit, turn } = bed(4);
    for (const name of ['first', 'a', 'b']) submit(name, 'change');
    submit('probe', 'routine');
    expect(turn()).to.deep.equal(['first', 'a', 'probe']);
  });

  it('does not run a task that was removed', () => {
    const { queue, submit, turn } = bed(4);
    submit('first', 'news');
    queue.remove(submit('a', 'news'));
    expect(turn()).to.deep.equal(['first']);
  });

  it('reports how long tasks wait, and forgets that a second after the backlog has gone', () => {
    const { queue, seen, submit, turn } = bed(4);
    submit('first', 'news');
    submit('probe', 'routine');
    seen.nowMs += 700;
    submit('vote', 'change');
    seen.nowMs += 500;
    turn();
    expect(seen.waits).to.deep.equal([{ backlogMs: 500, postponedMs: 1200 }]);
    seen.nowMs += 1001;
    expect(queue.waits()).to.deep.equal({ backlogMs: 0, postponedMs: 0 });
  });
});
