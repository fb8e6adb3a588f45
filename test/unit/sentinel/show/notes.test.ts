import { expect } from 'chai';
import type { CoreConfig } from '../../../../sentinel/model/config.js';
import type { View } from '../../../../sentinel/model/message.js';
import { healthyReport, type ProbeResult } from '../../../../sentinel/model/report.js';
import { Lab, M, S, recordOf, reportOf, groupStateOf, viewsWith } from '../../../kit/worlds/lab.js';

const FAULTY = { kind: 'faulty', fault: 'unhealthy', detail: 'status 503' } as const;
const noGroupState = recordOf({ groupState: null, votedFor: null });
const diskFailed = (reason: string) => ({ muted: { kind: 'diskFailed', reason } }) as const;
const start = (): Lab => new Lab({ record: noGroupState }).meet({ version: null }, { version: null });

describe('the notes below the table', () => {
  const rows: readonly [string, () => Lab, readonly string[]][] = [
    ['nothing, when the group is healthy', () => Lab.healthy(), []],
    [
      'a slow unfence',
      () => refusing(null).meet({ heldMs: null, isUnfencing: true }),
      ['its local monitor is still unfencing it'],
    ],
    ['the fault of a server', () => Lab.healthy().see(6, FAULTY), ['status 503']],
    ['no fault of a server that has exited since', () => Lab.healthy().see(6, FAULTY).see(6, { kind: 'refused' }), []],
    ['no lease', () => refusing(null), ['refuses writes: too few monitors grant a lease']],
    [
      'no permission to unfence the master',
      () => refusing('NOPERM'),
      ['its local monitor is not permitted to unfence it (NOPERM)'],
    ],
    [
      'a master that cannot save, and the server that will replace it soon',
      () => peersReport({ refusal: 'cannot-save' }),
      ['cannot save its data to disk. 10.0.0.6:6379 is about to take over.'],
    ],
    [
      'a master that cannot save, and no replica that can replace it',
      () => repliedBy(peersReport({ refusal: 'cannot-save' }), reportOf('replica', { refusal: 'cannot-save' })),
      ['cannot save its data to disk. No replica can take over.'],
    ],
    ['a master that is out of memory', () => peersReport({ refusal: 'memory-full' }), ['has reached its memory limit']],
    [
      'too few replicas, without counting dead ones',
      () => repliedBy(peersReport({ refusal: 'few-replicas' }, { minHealthyReplicas: 1 }), { kind: 'refused' }),
      ['0 of its replicas are connected, but it needs 1 (min_healthy_replicas'],
    ],
    [
      "too few replicas for the server's own limit",
      () => peersReport({ refusal: 'few-replicas' }).see(5, reportOf('master', { shortage: { linked: 2, needed: 3 } })),
      ['2 of its replicas are connected, but it needs 3 ('],
    ],
    [
      'nothing about the writes of a master that is down',
      () => peersReport({ role: 'master', refusal: 'cannot-save', isDown: true, evidence: 'refused' }),
      [],
    ],
    [
      'only that this host is not a member, if it is not',
      () => Lab.healthy({ self: 9 }).lose(7),
      ['This monitor is not a member of group telemetry yet. On a member: ts add host 10.0.0.9.'],
    ],
    [
      'that a new host is not a member yet, and nothing about two masters',
      newcomer,
      [
        'If they already form a group, this monitor is not a member yet. On a member: ts add host 10.0.0.8.',
        'Monitor 10.0.0.8:26379 cannot vote: it has no state for this group yet.',
      ],
    ],
    [
      'a monitor that cannot write',
      () => Lab.healthy().meet(diskFailed('ENOSPC'), {}),
      ['Monitor 10.0.0.5:26379 cannot vote: ENOSPC.'],
    ],
    [
      'a local monitor that asks for a longer lease than it gets',
      () => Lab.healthy().meet({ lease: { lengthMs: 3_600_000 } }, {}),
      ['Monitor 10.0.0.5:26379 requests a lease of 3600 s, but this monitor grants at most 60 s'],
    ],
    [
      'two monitors that cannot write, and therefore no quorum',
      () => Lab.healthy().meet(diskFailed('A'), diskFailed('B')),
      ['1 of 3 monitors are reachable and able to vote, 2 are needed.', 'cannot vote: A.', 'cannot vote: B.'],
    ],
    ['a missing master before the first group state', () => start().seeReplicas(), ['Waiting for 10.0.0.5:6379.']],
    [
      'missing replicas before the first group state',
      () => start().see(5, reportOf('master')),
      ['Waiting for 10.0.0.6:6379, 10.0.0.7:6379.'],
    ],
    [
      'a missing server that a replica follows, although another claims to be master',
      () =>
        start()
          .see(5, reportOf('master'))
          .see(7, healthyReport('i1', S(6))),
      ['Waiting for 10.0.0.6:6379.'],
    ],
    ['nothing, when the first group state can be written', () => start().seeAll(), []],
    ['a successor that is not master yet', promoting, ['10.0.0.6:6379 is being promoted to replace 10.0.0.5:6379.']],
    [
      'a server that cannot be supervised',
      () => Lab.healthy().see(7, { kind: 'faulty', fault: 'too-old', detail: 'version 2.4' }),
      ['10.0.0.7:6379: version 2.4 (seen by 10.0.0.6:26379).'],
    ],
  ];
  for (const [what, build, expected] of rows) {
    it(`report: ${what}`, () => {
      const notes = build().notes();
      expect(notes, notes.join('\n')).to.have.length(expected.length);
      for (const [place, text] of expected.entries()) expect(notes[place]).to.contain(text);
    });
  }
});

/** Host 8 has a monitor and a server, but was not added to the group of three yet. */
function newcomer(): Lab {
  const all = [5, 6, 7, 8];
  const lab = new Lab({ self: 8, record: null, settings: { voters: all.map(M), servers: all.map(S) } });
  return lab.pass(10).seeAll().see(8, reportOf('master'));
}

/** The master's local monitor has no lease, and reports why. */
function refusing(obstacle: string | null): Lab {
  return Lab.healthy().meet({ heldMs: null, obstacle });
}

/** Both peers report this view of the master. */
function peersReport(change: Partial<View>, settings: Partial<CoreConfig> = {}): Lab {
  const views = viewsWith({ role: 'master', ...change });
  return Lab.healthy({ settings }).meet({ views }, { views });
}

/** Both replicas give this response. */
function repliedBy(lab: Lab, answer: ProbeResult): Lab {
  return lab.see(6, answer).see(7, answer);
}

function promoting(): Lab {
  return new Lab({ record: recordOf({ groupState: groupStateOf({ phase: 'promoting', target: S(6) }) }) }).meet();
}
