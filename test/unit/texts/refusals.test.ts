import { expect } from 'chai';
import type { Outcome, AbortCause } from '../../../sentinel/index.js';
import { answerOf } from '../../../src/texts/refusals.js';
import { E, M, S } from '../../kit/worlds/lab.js';

describe('the response to a request', () => {
  const abortCauses: readonly (readonly [AbortCause, string])[] = [
    [{ kind: 'successorLate', timeoutMs: 500 }, 'the successor did not catch up within 500 ms'],
    [{ kind: 'masterLost' }, 'the master went down during the switchover'],
    [{ kind: 'localMonitorAbsent', server: S(6) }, 'the local monitor of 10.0.0.6:6379 is unavailable'],
    [{ kind: 'localMonitorLate', localMonitor: M(6) }, '10.0.0.6:26379 did not respond in time'],
    [{ kind: 'localMonitorRefused', refusal: { kind: 'epochPromised', epoch: E(4) } }, 'promised epoch 4'],
  ];
  const rows: readonly (readonly [Outcome, string, string])[] = [
    [
      { kind: 'masterSwitched', master: S(6), former: S(5), followers: [S(5), S(7)] },
      'done',
      '10.0.0.6:6379 is the master now (was 10.0.0.5:6379); 10.0.0.5:6379, 10.0.0.7:6379 follow it.',
    ],
    [
      { kind: 'masterSwitched', master: S(6), former: null, followers: [S(7)] },
      'done',
      '10.0.0.6:6379 is the master now; 10.0.0.7:6379 follows it.',
    ],
    [
      { kind: 'orderSet', order: [S(5), S(6)], master: S(5), isNew: false },
      'done',
      'The order is 10.0.0.5:6379, 10.0.0.6:6379 already; 10.0.0.5:6379 is the master.',
    ],
    [{ kind: 'memberSettled', change: 'remove', member: S(7) }, 'done', '10.0.0.7 was already removed.'],
    [
      { kind: 'otherRequest', change: { kind: 'add', monitor: M(8), server: null, before: null } },
      'E_BUSY',
      'another request is in progress: to add 10.0.0.8',
    ],
    ...abortCauses.map(([abortCause, text]): readonly [Outcome, string, string] => [
      { kind: 'rolledBack', master: S(5), abortCause },
      'E_ROLLED_BACK',
      `${text}; 10.0.0.5:6379 remains the master, and no writes were lost`,
    ]),
    [
      { kind: 'memberIsMaster', master: S(5), others: [] },
      'E_IS_MASTER',
      '10.0.0.5 is the master; it is the only server. Nothing was changed',
    ],
    [
      { kind: 'writesWouldEnd', servers: [{ server: S(6), cause: 'memory-full' }] },
      'E_NOT_ELIGIBLE',
      '10.0.0.6:6379 (memory full) would refuse writes as master: raise the memory limit, or remove data. Nothing was changed',
    ],
  ];
  for (const [outcome, code, text] of rows) {
    it(`${code}: ${text}`, () => {
      const answer = answerOf(outcome);
      expect(answer.isDone ? 'done' : answer.code).to.equal(code);
      expect(answer.text).to.equal(text);
    });
  }
});
