import { expect } from 'chai';
import { successorsOf } from '../../../src/kubernetes/pre-stop.js';
import { groupOf, monitorOf, serverOf } from './pod-bed.js';

describe('the successors of a master whose pod stops', () => {
  const CASES = [
    {
      fact: 'begin with the pods that a rollout has updated',
      self: 2,
      replicas: 5,
      stopping: [],
      wanted: [3, 4, 0, 1],
    },
    { fact: 'begin with the last to be updated, if none is', self: 4, replicas: 5, stopping: [], wanted: [0, 1, 2, 3] },
    { fact: 'omit the pods that are stopping too', self: 0, replicas: 5, stopping: [1, 3], wanted: [2, 4] },
    { fact: 'omit the pods that are scaled away', self: 3, replicas: 3, stopping: [], wanted: [0, 1, 2] },
  ];
  for (const { fact, self, replicas, stopping, wanted } of CASES) {
    it(fact, () => {
      const notes = stopping.map((ordinal) => ({ kind: 'hostDrained', monitor: monitorOf(ordinal) }) as const);
      const group = { ...groupOf({ self, master: self, size: 5 }), notes };
      expect(successorsOf(group, replicas)).to.deep.equal(wanted.map(serverOf));
    });
  }
});
