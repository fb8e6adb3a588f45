import { readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { expect } from 'chai';
import { openProgressFile } from '../../../../src/events/notifications/progress-file.js';
import { nodeFileSystem } from '../../../../src/platform/files/file-system.js';
import { createManualTimers } from '../../../kit/manual-timers.js';
import { useTempDirectory } from '../../../kit/temp-directory.js';

describe('the progress file', () => {
  const at = useTempDirectory();
  const logged: string[] = [];
  const timers = createManualTimers();
  const path = () => at('data', 'notifications.json');
  const log = { warn: (_fields: object, text: string) => void logged.push(text) };
  const open = () => openProgressFile({ fs: nodeFileSystem, file: path(), log, timers });
  const doneUpTo = (number: number) => ({ g: { 'mail ops': { upTo: { '10.0.0.5:26379': number }, since: 5 } } });

  beforeEach(() => {
    logged.length = 0;
  });

  it('has the latest progress after a restart', async () => {
    const file = await open();
    expect(file.done).to.deep.equal({});
    for (const number of [1, 2, 3]) file.save(() => doneUpTo(number));
    await file.close();
    expect((await open()).done).to.deep.equal(doneUpTo(3));
    expect(statSync(path()).mode & 0o777).to.equal(0o600);
    expect(logged).to.deep.equal([]);
  });

  it('is written at most once every few seconds', async () => {
    const file = await open();
    file.save(() => doneUpTo(1));
    expect(timers.waiting()).to.deep.equal([5000]);
    file.save(() => doneUpTo(2));
    expect(timers.waiting()).to.deep.equal([5000]);
    timers.advance(5000);
    await file.close();
    expect(JSON.parse(readFileSync(path(), 'utf8'))).to.deep.equal(doneUpTo(2));
  });

  it('does not stop the monitor if it is damaged or cannot be written', async () => {
    writeFileSync(at('data'), 'a file in the place of the directory');
    const file = await open();
    file.save(() => doneUpTo(1));
    await file.close();
    rmSync(at('data'));
    expect((await open()).done).to.deep.equal({});
    expect(logged).to.deep.equal(['cannot read the notification progress', 'cannot save the notification progress']);
  });
});
