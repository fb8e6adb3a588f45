import { expect } from 'chai';
import { monitorId } from '../../../../sentinel/index.js';
import { createDuplicateIdentities } from '../../../../src/monitor/cluster/duplicate-identity.js';
import { noteText } from '../../../../src/texts/notes.js';
import { sampleSnapshot } from '../../../kit/monitor/sample-snapshot.js';
import { createManualTimers } from '../../../kit/manual-timers.js';

describe('two processes that run as the same monitor', () => {
  it('are reported once in the log, and in the notes of their groups until one is stopped', () => {
    const timers = createManualTimers();
    const logged: string[] = [];
    const log = { warn: (_fields: object, text: string) => void logged.push(text) };
    const duplicates = createDuplicateIdentities({ log, timers });
    const snapshot = sampleSnapshot();
    const [first] = snapshot.monitors;
    if (first === undefined) throw new Error('the sample has no monitor');
    expect(duplicates.addTo(snapshot)).to.equal(snapshot);
    for (let times = 0; times < 3; times += 1) duplicates.found(first.monitor, ['ts01', 'ts09']);
    duplicates.found(monitorId('10.9.9.9:26379'), ['a', 'b']);
    const note = `Two processes are running as monitor ${first.monitor} (ts01 and ts09), possibly because a configuration was copied: stop one of them.`;
    expect(duplicates.addTo(snapshot).notes.map((note) => noteText(note))).to.deep.equal([
      ...snapshot.notes.map((note) => noteText(note)),
      note,
    ]);
    expect(logged).to.have.length(2);
    timers.advance(30_000);
    expect(duplicates.addTo(snapshot).notes).to.deep.equal(snapshot.notes);
  });
});
