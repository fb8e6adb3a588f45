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

  const ask = (name: string, patience: ActionRequest['patience'] = null): Promise<ActionResult> =>
    queue.ask({
      name,
      patience,
      yields: name === 'unfence',
      begin: (isWanted) => {
        begun.push(name);
        isWantedOf.set(name, isWanted);
        return new Promise((resolve) => ends.set(name, (result = OK) => resolve(result)));
      },
    });
  const end = (name: string): void => ends.get(name)?.();

  it('are carried out at once, and one after the other', async () => {
    const fenced = ask('fence');
    const opened = ask('unfence');
    expect(begun).to.deep.equal(['fence']);
    end('fence');
    expect(await fenced).to.equal(OK);
    expect(begun).to.deep.equal(['fence', 'unfence']);
    end('unfence');
    expect(await opened).to.equal(OK);
  });

  it('run only once if two requests with the same name come at the same time', async () => {
    const both = [ask('fence'), ask('fence')];
    end('fence');
    expect(await Promise.all(both)).to.deep.equal([OK, OK]);
    expect(begun).to.deep.equal(['fence']);
  });

  it('are dropped if a later request contradicts them before they begin', async () => {
    const fenced = ask('unfence');
    const first = ask('fence');
    const second = ask('unfence');
    expect(await first).to.deep.include({ isDone: false, reason: 'a later request took its place' });
    end('unfence');
    await fenced;
    end('unfence');
    expect(await second).to.equal(OK);
    expect(begun).to.deep.equal(['unfence', 'unfence']);
  });

  it('run once for all who requested them while they waited', async () => {
    const first = ask('fence');
    const others = [ask('unfence'), ask('unfence')];
    end('fence');
    await first;
    end('unfence');
    expect(await Promise.all(others)).to.deep.equal([OK, OK]);
    expect(begun).to.deep.equal(['fence', 'unfence']);
  });

  it('can see that a later request contradicts them', () => {
    void ask('unfence');
    expect(isWantedOf.get('unfence')?.()).to.equal(true);
    void ask('fence');
    expect(isWantedOf.get('unfence')?.()).to.equal(false);
  });

  it('use the result of the running action when the opposite action was dropped', async () => {
    const first = ask('fence');
    const opened = ask('unfence');
    const second = ask('fence');
    end('fence');
    expect(await Promise.all([first, second])).to.deep.equal([OK, OK]);
    expect(await opened).to.deep.include({ isDone: false });
    expect(begun).to.deep.equal(['fence']);
  });

  it('begin before the former action has ended if they may not wait longer', async () => {
    const opened = ask('unfence');
    const fenced = ask('fence', () => Promise.resolve());
    await Promise.resolve();
    await Promise.resolve();
    expect(begun).to.deep.equal(['unfence', 'fence']);
    end('unfence');
    expect(await opened).to.equal(OK);
    end('fence');
    expect(await fenced).to.equal(OK);
    expect(begun).to.deep.equal(['unfence', 'fence']);
  });

  it('that throw an error end with its text, and the next one begins', async () => {
    const failing = queue.ask({
      name: 'fence',
      patience: null,
      yields: false,
      begin: () => Promise.reject(new Error('broken')),
    });
    const next = ask('unfence');
    expect(await failing).to.deep.equal({ isDone: false, reason: 'broken' });
    end('unfence');
    expect(await next).to.equal(OK);
  });

  it('are dropped when the queue is closed, except the running one', async () => {
    const fenced = ask('fence');
    const opened = ask('unfence');
    const closed = queue.close();
    expect(await opened).to.deep.include({ isDone: false });
    end('fence');
    await closed;
    expect(await fenced).to.equal(OK);
    expect(await ask('fence')).to.deep.include({ isDone: false });
    expect(begun).to.deep.equal(['fence']);
  });
});
