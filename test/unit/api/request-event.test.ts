import { expect } from 'chai';
import { requestEvent } from '../../../src/api/event.js';
import { NOW_UNIX_MS, sampleSnapshot } from '../../kit/monitor/sample-snapshot.js';

const GROUP = '/api/v1/groups/telemetry';

const ROWS: readonly (readonly [request: string, args: object | string, text: string])[] = [
  [`PUT ${GROUP}/order`, { order: ['10.0.0.6', '10.0.0.5'] }, '10.0.0.6 as master, in the order 10.0.0.6, 10.0.0.5'],
  [`POST ${GROUP}/failover`, {}, 'a failover'],
  [`POST ${GROUP}/failover`, { accept_loss_bytes: 6_100_000 }, 'a failover that may lose 6.1 MB of writes'],
  [`POST ${GROUP}/pause`, { for: '30m', reason: 'new disks' }, 'a pause of automatic failovers for 30m (new disks)'],
  [`POST ${GROUP}/resume`, {}, 'the end of the pause'],
  [`POST ${GROUP}/members/add`, { host: '10.0.0.8' }, 'the new host 10.0.0.8'],
  [`POST ${GROUP}/members/add`, { arbiter: '10.0.0.8' }, 'the new arbiter 10.0.0.8'],
  [`POST ${GROUP}/members/remove`, { host: '10.0.0.7' }, 'the removal of 10.0.0.7'],
  [`POST ${GROUP}/lost/a1/drop`, {}, 'the deletion of the diverged writes a1'],
  [`POST ${GROUP}/lost/discard`, { server: '10.0.0.7' }, 'discarding the diverged writes of 10.0.0.7'],
  [`POST ${GROUP}/notifications/test`, {}, 'a notification test'],
  ['SENTINEL FAILOVER', 'telemetry', 'a failover'],
  ['SENTINEL RESET', 'telemetry', 'SENTINEL RESET telemetry'],
  [`PUT ${GROUP}/order`, '{"order":["10.0.0.6","10.0', 'a new server order'],
];

describe('the event of a request', () => {
  const entry = { port: 'HTTP', by: 'secret', user: 'anna', from: '10.0.0.9:5000', group: 'telemetry' } as const;
  const textOf = (request: string, args: string, outcome: { outcome: string; text?: string }) =>
    requestEvent({ ...entry, request, args, ...outcome, durationMs: 5 }, sampleSnapshot(), NOW_UNIX_MS).text;

  for (const [request, args, text] of ROWS) {
    it(`says: ${text}`, () => {
      const sent = typeof args === 'string' ? args : JSON.stringify(args);
      expect(textOf(request, sent, { outcome: 'done' })).to.equal(`anna on 10.0.0.9 requested ${text}: done`);
    });
  }

  it('names an operation, which has only been submitted', () => {
    expect(textOf('operation 7', '(drain 10.0.0.5)', { outcome: 'submitted' })).to.equal(
      'anna on 10.0.0.9 requested operation 7 (drain 10.0.0.5): submitted',
    );
  });

  it('explains why a test failed', () => {
    const failure = { outcome: 'failed', text: 'mail: no route' };
    expect(textOf(`POST ${GROUP}/notifications/test`, '{}', failure)).to.match(/: failed, mail: no route$/);
  });

  it('explains why a request was refused', () => {
    const refusal = { outcome: 'E_BUSY', text: 'a failover is under way' };
    expect(textOf(`POST ${GROUP}/resume`, '{}', refusal)).to.equal(
      'anna on 10.0.0.9 requested the end of the pause: refused, a failover is under way',
    );
  });
});
