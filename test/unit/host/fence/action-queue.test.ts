import { expect } from 'chai';
import type { ActionResult } from '../../../../sentinel/index.js';
import { ActionQueue, type ActionRequest } from '../../../../src/host/fence/action-queue.js';

const OK: ActionResult = { isDone: true, position: null };

describe('the actions in the queue of a server', () => {
  let begun: string[];
  let ends: Map<string, (result?: ActionResult) => void>;
  let isWantedOf: Map<string, () => boolean>;
  let queue: ActionQueue;

  beforeEach(() => {
    begun = [];
    ends = new Map();
    isWantedOf = new Map();
    queue = new ActionQueue();
  });

  const submit = (name: string, deadline: ActionRequest['deadline'] = null): Promise<ActionResult> =>
    queue.submit({
      name,
      deadline,
      isCancellable: name === 'unfence',
      start: (isWanted) => {
        begun.push(name);
        isWantedOf.set(name, isWanted);
        return new Promise((resolve) => ends.set(name, (result = OK) => resolve(result)));
      },
    });
  const end = (name: string): void => ends.get(name)?.();

  it('start immediately, and run one at a time', async () => {
    const fenced = submit('fence');
    const unfenced = submit('unfence');
    expect(begun).to.deep.equal(['fence']);
    end('fence');
    expect(await fenced).to.equal(OK);
    expect(begun).to.deep.equal(['fence', 'unfence']);
    end('unfence');
    expect(await unfenced).to.equal(OK);
  });

  it('run only once if two requests with the same name arrive together', async () => {
    const both = [submit('fence'), submit('fence')];
    end('fence');
    expect(await Promise.all(both)).to.deep.equal([OK, OK]);
    expect(begun).to.deep.equal(['fence']);
  });

  it('are dropped if a later request supersedes them before they start', async () => {
    const fenced = submit('unfence');
    const first = submit('fence');
    const second = submit('unfence');
    expect(await first).to.deep.include({ isDone: false, reason: 'superseded by a later request' });
    end('unfence');
    await fenced;
    end('unfence');
    expect(await second).to.equal(OK);
    expect(begun).to.deep.equal(['unfence', 'unfence']);
  });

  it('run once for all callers that requested them while they were queued', async () => {
    const first = submit('fence');
    const others = [submit('unfence'), submit('unfence')];
    end('fence');
    await first;
    end('unfence');
    expect(await Promise.all(others)).to.deep.equal([OK, OK]);
    expect(begun).to.deep.equal(['fence', 'unfence']);
  });

  it('can see that a later request supersedes them', () => {
    void submit('unfence');
    expect(isWantedOf.get('unfence')?.()).to.equal(true);
    void submit('fence');
    expect(isWantedOf.get('unfence')?.()).to.equal(false);
  });

  it('use the result of the running action when the opposite action was dropped', async () => {
    const first = submit('fence');
    const unfenced = submit('unfence');
    const second = submit('fence');
    end('fence');
    expect(await Promise.all([first, second])).to.deep.equal([OK, OK]);
    expect(await unfenced).to.deep.include({ isDone: false });
    expect(begun).to.deep.equal(['fence']);
  });

  it('start before the previous action has finished once their deadline passes', async () => {
    const unfenced = submit('unfence');
    const fenced = submit('fence', () => Promise.resolve());
    await Promise.resolve();
    await Promise.resolve();
    expect(begun).to.deep.equal(['unfence', 'fence']);
    end('unfence');
    expect(await unfenced).to.equal(OK);
    end('fence');
    expect(await fenced).to.equal(OK);
    expect(begun).to.deep.equal(['unfence', 'fence']);
  });

  it('that throw an error fail with its message, and the next one starts', async () => {
    const failing = queue.submit({
      name: 'fence',
      deadline: null,
      isCancellable: false,
      start: () => Promise.reject(new Error('broken')),
    });
    const next = submit('unfence');
    expect(await failing).to.deep.equal({ isDone: false, reason: 'broken' });
    end('unfence');
    expect(await next).to.equal(OK);
  });

  it('are dropped when the queue is closed, except the running one', async () => {
    const fenced = submit('fence');
    const unfenced = submit('unfence');
    const closed = queue.close();
    expect(await unfenced).to.deep.include({ isDone: false });
    end('fence');
    await closed;
    expect(await fenced).to.equal(OK);
    expect(await submit('fence')).to.deep.include({ isDone: false });
    expect(begun).to.deep.equal(['fence']);
  });
});
