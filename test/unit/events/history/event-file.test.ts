import { appendFileSync, existsSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { expect } from 'chai';
import { openEventFile } from '../../../../src/events/history/event-file.js';
import type { Entry } from '../../../../src/events/history/event-list.js';
import { nodeFileSystem } from '../../../../src/platform/files/file-system.js';
import { createManualTimers } from '../../../kit/manual-timers.js';
import { entry } from './entries.js';
import { useTempDirectory } from '../../../kit/temp-directory.js';

describe('the event file', () => {
  const at = useTempDirectory();
  const logged: string[] = [];
  beforeEach(() => {
    logged.length = 0;
  });

  const path = () => at('data', 'events.jsonl');
  const log = { warn: (_fields: object, text: string) => void logged.push(text) };
  const open = () => openEventFile({ fs: nodeFileSystem, file: path(), log, timers: createManualTimers() });
  /** Writes the entries one by one, and returns what the next start reads. */
  const keep = async (added: readonly Entry[]): Promise<readonly Entry[]> => {
    const file = await open();
    for (const [place, each] of added.entries()) {
      file.append([each], () => [...file.entries, ...added.slice(0, place + 1)]);
    }
    await file.close();
    return (await open()).entries;
  };

  it('survives a restart', async () => {
    const added = [entry(5, 1), entry(6, 2)];
    expect(await keep(added)).to.deep.equal(added);
    expect(await keep([entry(7, 3)])).to.deep.equal([...added, entry(7, 3)]);
    expect(statSync(path()).mode & 0o777).to.equal(0o600);
    expect(logged).to.deep.equal([]);
  });

  it('loses nothing but a last line that a crash truncated', async () => {
    await keep([entry(5, 1)]);
    appendFileSync(path(), '{"number":2,"ev');
    expect(await keep([entry(5, 3)])).to.deep.equal([entry(5, 1), entry(5, 3)]);
    expect(logged).to.deep.equal([]);
  });

  it('is renamed when a line is corrupt, and the other lines are used', async () => {
    await keep([entry(5, 1), entry(5, 2)]);
    const damaged = readFileSync(path(), 'utf8').replace('"number":1', '"number":x');
    writeFileSync(path(), damaged);
    expect(await keep([entry(5, 3)])).to.deep.equal([entry(5, 2), entry(5, 3)]);
    expect(readFileSync(`${path()}.damaged`, 'utf8')).to.equal(damaged);
    expect(logged).to.deep.equal(['cannot read the event history']);
  });

  it('is compacted when it has twice as many lines as retained events', async () => {
    const file = await open();
    for (let number = 1; number <= 2002; number += 1) file.append([entry(5, number)], () => [entry(5, number)]);
    await file.close();
    expect(readFileSync(path(), 'utf8').split('\n').length).to.be.below(5);
    expect((await open()).entries.at(-1)).to.deep.equal(entry(5, 2002));
  });

  it('catches up after a failed write, and the monitor continues', async () => {
    const file = await open();
    writeFileSync(at('data'), 'a file in the place of the directory');
    file.append([entry(5, 1)], () => [entry(5, 1)]);
    await file.close();
    expect(existsSync(path())).to.equal(false);
    expect(logged).to.deep.equal(['cannot write the event history']);
    rmSync(at('data'));
    file.append([entry(5, 2)], () => [entry(5, 1), entry(5, 2)]);
    await file.close();
    expect((await open()).entries).to.deep.equal([entry(5, 1), entry(5, 2)]);
  });
});
