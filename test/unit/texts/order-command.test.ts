import { expect } from 'chai';
import { serverId } from '../../../sentinel/index.js';
import { noteText } from '../../../src/texts/notes.js';
import { orderCommand } from '../../../src/texts/order-command.js';
import { answerOf } from '../../../src/texts/refusals.js';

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

  it('is the same in notes and in refusals', () => {
    const [master, other] = [serverId('[fd00::5]:6379'), serverId('[fd00::6]:6379')];
    const refusal = answerOf({ kind: 'memberIsMaster', master, others: [other] }).text;
    const note = noteText({ kind: 'noMaster', servers: [other, master] });
    for (const text of [refusal, note]) expect(text).to.include(': ts add server fd00::6 fd00::5.');
  });
});
