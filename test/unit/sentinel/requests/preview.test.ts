import { expect } from 'chai';
import { previewOf, type PreviewedChange } from '../../../../sentinel/index.js';
import { World } from '../../../../tools/simulator/world/world.js';
import { answerOf } from '../../../../src/texts/refusals.js';
import { S } from '../../../kit/worlds/lab.js';

const order = (...list: readonly number[]): PreviewedChange => ({ kind: 'order', order: list.map(S) });
const failover = (acceptLossBytes = 0): PreviewedChange => ({ kind: 'failover', acceptLossBytes });

/** The master is lost, and every replica is missing 3000 bytes. */
function stuck(world: World): void {
  for (const n of [6, 7]) world.server(n).lagBytes = 3000;
  world.write(world.server(5), 9000);
  world.run(2000);
  world.killServer(5);
}

const SITUATIONS: readonly (readonly [what: string, trouble: (world: World) => void])[] = [
  ['a healthy group', () => undefined],
  ['a failed master, and replicas that are too far behind', stuck],
  ['a dead replica', (world) => world.killServer(6)],
  ['a replica that cannot save', (world) => Object.assign(world.server(6), { refusal: 'cannot-save' })],
  ['no quorum', (world) => [6, 7].forEach((n) => world.kill(n))],
];

const CHANGES: readonly PreviewedChange[] = [
  failover(),
  failover(5000),
  order(6, 5, 7),
  order(5, 6, 7),
  order(5, 7, 6),
  order(6, 5),
  order(6, 5, 9),
];

describe('the preview of a request', () => {
  for (const [what, trouble] of SITUATIONS) {
    it(`predicts the outcome of the request: ${what}`, () => {
      for (const change of CHANGES) check(change, trouble);
    });
  }

  it('counts the writes that a promotion would lose', () => {
    const world = begin(stuck);
    expect(previewOf(world.state(5), failover(5000))).to.deep.equal({
      kind: 'promotion',
      former: S(5),
      master: S(6),
      missingBytes: 3000,
    });
  });
});

function begin(trouble: (world: World) => void): World {
  const world = new World();
  world.run(2000);
  trouble(world);
  world.run(5000);
  return world;
}

function check(change: PreviewedChange, trouble: (world: World) => void): void {
  const world = begin(trouble);
  const preview = previewOf(world.state(5), change);
  world.request(5, 'r', change);
  world.run(11_000);
  const answer = world.answers.get('r');
  const text = `${JSON.stringify(change)}: ${JSON.stringify(preview)}, then ${answer?.text}`;
  if (preview.kind === 'answered') expect(answer, text).to.deep.equal(answerOf(preview.outcome));
  else {
    expect(answer?.isDone, text).to.equal(true);
    expect(world.state(5).record.groupState?.master, text).to.equal(preview.master);
  }
}
