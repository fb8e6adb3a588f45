import { expect } from 'chai';
import { serverId, type ReplicaEligibility, type Note, type ServerOutlook } from '../../../sentinel/index.js';
import { noteText } from '../../../src/texts/notes.js';
import { answerOf } from '../../../src/texts/refusals.js';
import { S } from '../../kit/worlds/lab.js';
import { orderCommand } from '../../../src/texts/exclusion-text.js';

const replicas: readonly ReplicaEligibility[] = [
  { server: S(6), unfit: 'too-far-behind' },
  { server: S(7), unfit: 'priority-0' },
];
const outlooks: readonly ServerOutlook[] = [
  { server: S(5), kind: 'isMaster' },
  { server: S(6), kind: 'excluded', unfit: 'too-far-behind', missingBytes: 6_100_000, allowedBytes: 0 },
  { server: S(7), kind: 'excluded', unfit: 'priority-0' },
];
const note: Note = {
  kind: 'noSuccessor',
  master: S(5),
  replicas,
  isPromotableWithLoss: true,
  isMasterRunning: false,
  forceCandidate: S(6),
};

describe('why no replica can be promoted', () => {
  it('is reported with the sizes, and with the command that accepts the loss', () => {
    const reasons =
      'no replica can be promoted: 10.0.0.6:6379 (it is missing 6.1 MB of writes, and no loss is allowed while another server may return with them, or if max_lag is 0B), 10.0.0.7:6379 (its priority is 0)';
    const accept = 'accept the loss of 6.1 MB with: ts failover --accept-loss 6100000';
    expect(noteText(note, outlooks)).to.equal(
      `The master 10.0.0.5:6379 is down and ${reasons}. Restart the master, or ${accept}.`,
    );
    expect(answerOf({ kind: 'noReplica', replicas }, outlooks).text).to.equal(
      `${reasons}; to promote one anyway, ${accept}`,
    );
  });

  it('is explained without figures, if the sizes are not known', () => {
    expect(answerOf({ kind: 'noReplica', replicas }).text).to.equal(
      'no replica can be promoted: 10.0.0.6:6379 (its lag exceeds max_lag), 10.0.0.7:6379 (its priority is 0)',
    );
  });
});

describe('the command that sets the order', () => {
  const rows: readonly (readonly [given: readonly string[], command: string])[] = [
    [['10.0.0.6:6379', '10.0.0.5:6379'], 'ts add server 10.0.0.6 10.0.0.5'],
    [['[fd00::6]:6379', '[fd00::5]:6379'], 'ts add server fd00::6 fd00::5'],
    [['[fd00::5]:6380', '[fd00::5]:6379'], 'ts add server [fd00::5]:6380 [fd00::5]:6379'],
  ];
  for (const [given, command] of rows) {
    it(command, () => {
      expect(orderCommand(given.map(serverId))).to.equal(command);
    });
  }

  it('is suggested by the note about a missing master', () => {
    const [master, other] = [serverId('[fd00::5]:6379'), serverId('[fd00::6]:6379')];
    const note = noteText({ kind: 'noMaster', servers: [other, master] });
    expect(note).to.include(': ts add server fd00::6 fd00::5.');
  });
});
