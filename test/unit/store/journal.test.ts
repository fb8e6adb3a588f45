import { readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { expect } from 'chai';
import { nodeFileSystem, type FileSystem } from '../../../src/platform/files/file-system.js';
import { stateIn } from '../../../src/store/state-reader.js';
import type { Store } from '../../../src/store/store.js';
import { refusal } from '../../kit/refusal.js';
import { record, recordsOf } from './records.js';
import { useStores } from './store-bed.js';

describe('the journal of the store', () => {
  const { file, open } = useStores();
  const journal = () => file('state.json.journal');
  const promised = async (): Promise<number | undefined> => {
    const store = await open({ lockFile: file('reader') });
    await store.close();
    return store.records.get('telemetry')?.promised;
  };
  const writeAll = async (...epochs: readonly number[]): Promise<Store> => {
    const store = await open();
    for (const each of epochs) await store.write(recordsOf(each));
    return store;
  };

  it('needs one flush for a record, and has the latest record after a crash', async () => {
    let flushes = 0;
    const counting: FileSystem = {
      ...nodeFileSystem,
      writeDurably: (path, text) => ((flushes += 1), nodeFileSystem.writeDurably(path, text)),
      syncDirectory: (path) => ((flushes += 1), nodeFileSystem.syncDirectory(path)),
      openSized: async (path, bytes) => {
        const opened = await nodeFileSystem.openSized(path, bytes);
        return { ...opened, writeDurably: (text, at) => ((flushes += 1), opened.writeDurably(text, at)) };
      },
    };
    const store = await open({ fs: counting });
    for (const each of [1, 2]) await store.write(recordsOf(each));
    flushes = 0;
    await store.write(recordsOf(3));
    expect(flushes).to.equal(1);
    expect(await promised()).to.equal(3);
  });

  it('ignores an incomplete last write after a power failure, wherever it ended', async () => {
    await writeAll(1, 2, 3);
    const whole = readFileSync(journal());
    const second = whole.indexOf('\n') + 1;
    const third = whole.indexOf('\n', second);
    for (let end = second; end < third; end += 1) {
      const cut = `${whole.subarray(0, end).toString()}${'\0'.repeat(100)}`;
      const { records } = stateIn({ text: readFileSync(file(), 'utf8'), journal: cut }, file());
      expect(records.get('telemetry')?.promised, `${end} bytes`).to.equal(2);
    }
  });

  it('ignores an incomplete first write of a run after a power failure, although older entries follow it', async () => {
    await (await writeAll(1, 2, 3, 4)).close();
    await writeAll(5, 6);
    const whole = readFileSync(journal());
    whole.write('X', 40);
    const { records } = stateIn({ text: readFileSync(file(), 'utf8'), journal: whole.toString() }, file());
    expect(records.get('telemetry')?.promised).to.equal(5);
  });

  it('refuses a journal that has a corrupt entry', async () => {
    await writeAll(1, 2, 3);
    const bytes = readFileSync(journal());
    bytes.write('X', 40);
    writeFileSync(journal(), bytes);
    const error = await refusal(open({ lockFile: file('other') }));
    expect(error).to.include({ code: 'E_STATE_UNREADABLE' });
    expect(error.message).to.contain(`journal ${journal()} has a corrupt entry`);
  });

  it('wraps around when it is full, once everything is in the state file', async () => {
    const store = await open();
    const large = (each: number) => new Map(Array.from({ length: 500 }, (_, place) => [`${place}`, record(each)]));
    for (let each = 1; each <= 10; each += 1) await store.write(new Map([...large(each), ...recordsOf(each)]));
    expect(statSync(journal()).size).to.equal(1024 * 1024);
    expect(Number(/"promised": (\d+)/.exec(readFileSync(file(), 'utf8'))?.[1])).to.be.above(5);
    expect(await promised()).to.equal(10);
  });

  it('grows with the number of groups, and writes the changes of many in two entries', async () => {
    const store = await open();
    const records = new Map(Array.from({ length: 600 }, (_, place) => [`${place}`, record(1)]));
    await store.write(records);
    await Promise.all([...records.keys()].map((group) => store.write(records.set(group, record(2)))));
    const text = readFileSync(journal(), 'utf8');
    expect([text.length, text.split('\n').length - 1]).to.deep.equal([2 * 1024 * 1024, 2]);
    expect(stateIn({ text: readFileSync(file(), 'utf8'), journal: text }, file()).records).to.deep.equal(records);
  });

  it('is ignored if its state file was moved away', async () => {
    await (await writeAll(1, 2)).close();
    rmSync(file());
    expect((await open()).isNew).to.equal(true);
    const again = await open({ lockFile: file('other') });
    await again.write(recordsOf(1));
    expect(await promised()).to.equal(1);
  });

  it('reports an old copy of the state file', async () => {
    const store = await writeAll(1, 2);
    const old = readFileSync(file());
    await store.close();
    await (await writeAll(3, 4)).close();
    writeFileSync(file(), old);
    expect((await refusal(open())).message)
      .to.contain(file())
      .and.contain('older than its journal');
  });

  it('can be removed without loss while the monitor runs', async () => {
    const store = await writeAll(1, 2);
    rmSync(journal());
    await store.write(recordsOf(3));
    expect(await promised()).to.equal(3);
  });
});
