import {
  chmodSync,
  existsSync,
  mkdirSync,
  readFileSync,
  readdirSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { AppError } from '../../../src/platform/errors.js';
import { nodeFileSystem, type FileSystem } from '../../../src/platform/files/file-system.js';
import { formatState } from '../../../src/store/state-format.js';
import { stateIn } from '../../../src/store/state-reader.js';
import { refusal } from '../../kit/refusal.js';
import { RUN_ID, clusterAt, record, recordsOf } from './records.js';
import { useStores } from './store-bed.js';

describe('openStore', () => {
  const { at, file, open } = useStores();

  it('is new without a file, and creates none', async () => {
    const store = await open();
    expect(store).to.include({ isNew: true, runId: RUN_ID });
    expect(store.records.size).to.equal(0);
    expect(readdirSync(at())).to.deep.equal(['lock']);
  });

  it('returns the saved records, under the same identity', async () => {
    const first = await open();
    await first.write(
      new Map([
        ...recordsOf(7),
        ['__proto__', record(1)],
        ['empty', { ...record(2), groupState: null, highWaterMark: null, votedFor: null }],
      ]),
    );
    await first.close();
    expect(existsSync(file('lock'))).to.equal(false);
    const second = await open({ newRunId: () => 'b'.repeat(40) });
    expect(second).to.include({ isNew: false, runId: RUN_ID });
    expect([...second.records.keys()]).to.deep.equal(['telemetry', '__proto__', 'empty']);
    expect(second.records.get('telemetry')).to.deep.equal(record(7));
  });

  it('writes at the level in force, and publishes the level that a build needs', async () => {
    const store = await open();
    const after = async (level: number, proposed?: number) => {
      await store.write(clusterAt(level, proposed));
      return [JSON.parse(readFileSync(file(), 'utf8')).level, readFileSync(file('feature-level'), 'utf8')];
    };
    expect(await after(1)).to.deep.equal([1, '1\n']);
    expect(await after(1, 9)).to.deep.equal([1, '9\n']);
    expect((await refusal(open({ lockFile: file('reader') }))).code, 'in the journal').to.equal('E_STATE_LEVEL');
    expect(await after(1), 'a proposal that was dropped').to.deep.equal([1, '1\n']);
    expect(await after(9)).to.deep.equal([9, '9\n']);
  });

  it('makes the file unreadable to other users', async () => {
    await (await open()).write(recordsOf(1));
    expect(statSync(file()).mode & 0o777).to.equal(0o600);
    expect(readdirSync(at()).sort()).to.deep.equal(['feature-level', 'lock', 'state.json']);
  });

  it('creates a missing directory on the first write, accessible only to its own user', async () => {
    const path = at('a', 'b');
    const store = await open({ file: join(path, 'state.json'), lockFile: join(path, 'lock') });
    expect(existsSync(path)).to.equal(false);
    await store.write(recordsOf(1));
    expect(statSync(path).mode & 0o777).to.equal(0o700);
    expect(readdirSync(path).sort()).to.deep.equal(['feature-level', 'lock', 'state.json']);
  });

  it('does not write if another process has created a state in the meantime', async () => {
    const path = at('late');
    const options = { file: join(path, 'state.json'), lockFile: join(path, 'lock') };
    const [slow, fast] = [await open(options), await open(options)];
    await fast.write(recordsOf(5));
    expect((await refusal(slow.write(recordsOf(1)))).code).to.equal('E_STATE_LOCKED');
    await fast.close();
    expect((await refusal(slow.write(recordsOf(1)))).message).to.contain('another process created it');
    expect(readFileSync(options.file, 'utf8')).to.equal(
      formatState({ runId: RUN_ID, sequence: 1, records: recordsOf(5) }),
    );
  });

  describe('with a file that it cannot use', () => {
    const good = formatState({ runId: RUN_ID, sequence: 0, records: recordsOf(7) });
    const changed = (change: (state: Record<string, unknown>) => void) => {
      const state = JSON.parse(good) as Record<string, unknown>;
      change(state);
      return JSON.stringify(state);
    };
    const cases: readonly [string, string, string, RegExp][] = [
      ['an empty file', '', 'E_STATE_UNREADABLE', /it is empty/],
      ['zeroes after a power failure', '\0'.repeat(4096), 'E_STATE_UNREADABLE', /not valid JSON/],
      [
        'a changed number',
        good.replace('"promised": 7', '"promised": 8'),
        'E_STATE_UNREADABLE',
        /checksum does not match/,
      ],
      [
        'a missing checksum',
        changed((state) => delete state['checksum']),
        'E_STATE_UNREADABLE',
        /checksum does not match/,
      ],
      [
        'JSON of another program',
        '{"name":"quorate"}',
        'E_STATE_FOREIGN',
        /does not contain "format": "quorate-state"/,
      ],
      ['a list', '[]', 'E_STATE_FOREIGN', /does not contain "format"/],
      ['a newer level', changed((state) => (state['level'] = 9)), 'E_STATE_LEVEL', /needs feature level 9, but this/],
      ['an older level', changed((state) => (state['level'] = 0)), 'E_STATE_LEVEL', /needs feature level 0, but this/],
      [
        'a proposal of a newer level',
        formatState({ runId: RUN_ID, sequence: 0, records: clusterAt(1, 9) }),
        'E_STATE_LEVEL',
        /needs feature level 9, but this/,
      ],
    ];
    for (const [title, content, code, text] of cases) {
      it(`refuses ${title} and does not change it`, async () => {
        writeFileSync(file(), content);
        const error = await refusal(open());
        expect(error).to.include({ code });
        expect(error.message).to.match(text).and.contain(file());
        expect(error.hint).to.match(
          /^Nothing was changed\. (Move it away while the other monitors are running|Install the \w+ version again)/,
        );
        expect(readFileSync(file(), 'utf8')).to.equal(content);
        expect(readdirSync(at())).to.deep.equal(['state.json']);
      });
    }

    it('refuses a file that was truncated by a power failure, wherever it ends', () => {
      const text = good.trimEnd();
      for (let length = 0; length < text.length; length += 1) {
        const read = () => stateIn({ text: text.slice(0, length), journal: '' }, file());
        expect(read, `${length} bytes`).to.throw(AppError).with.property('code', 'E_STATE_UNREADABLE');
      }
    });

    it('refuses a directory and a file that is too large', async () => {
      mkdirSync(file());
      expect((await refusal(open())).message).to.contain('it is not a regular file');
      rmSync(file(), { recursive: true });
      writeFileSync(file(), '');
      truncateSync(file(), 65 * 1024 * 1024);
      expect((await refusal(open())).message).to.contain('is larger than');
    });
  });

  it('ignores a temporary file after a crash, and removes it with the next write', async () => {
    const before = await open();
    await before.write(recordsOf(1));
    await before.close();
    writeFileSync(file('state.json.tmp'), formatState({ runId: RUN_ID, sequence: 0, records: recordsOf(2) }));
    expect(readdirSync(at()).sort()).to.deep.equal(['feature-level', 'state.json', 'state.json.tmp']);
    const after = await open();
    expect(after.records.get('telemetry')?.promised).to.equal(1);
    await after.write(recordsOf(3));
    expect(readdirSync(at()).sort()).to.deep.equal(['feature-level', 'lock', 'state.json']);
  });

  it('gives a hint when a write fails, removes the temporary file, and writes again when possible', async () => {
    let fault: string | null = null;
    const failing: FileSystem = {
      ...nodeFileSystem,
      writeDurably: async (path, text) => {
        await nodeFileSystem.writeDurably(path, text.slice(0, 10));
        if (fault !== null) throw Object.assign(new Error(`${fault}: simulated`), { code: fault, syscall: 'write' });
        await nodeFileSystem.writeDurably(path, text);
      },
      openSized: () => Promise.reject(new Error('no journal')),
    };
    const store = await open({ fs: failing });
    await store.write(recordsOf(1));
    const hints: readonly [string, RegExp][] = [
      ['ENOSPC', /disk is full/],
      ['EROFS', /read-only/],
      ['EACCES', /write access/],
      ['EIO', /does not vote until the file is writable/],
    ];
    for (const [code, hint] of hints) {
      fault = code;
      const error = await refusal(store.write(recordsOf(2)));
      expect(error).to.include({ code: 'E_STATE_WRITE' });
      expect(error.hint).to.match(hint);
      expect(readdirSync(at()).sort()).to.deep.equal(['feature-level', 'lock', 'state.json']);
      expect(readFileSync(file(), 'utf8')).to.equal(formatState({ runId: RUN_ID, sequence: 1, records: recordsOf(1) }));
    }
    fault = null;
    await store.write(recordsOf(3));
    expect(readFileSync(file(), 'utf8')).to.contain('"promised": 3');
  });

  // Root may write everywhere. For root, full-disk.test.ts tests a read-only disk.
  if (process.getuid?.() !== 0) {
    it('refuses a directory without write permission, including on the first write', async () => {
      chmodSync(at(), 0o500);
      const store = await open();
      expect((await refusal(store.write(recordsOf(1)))).code).to.equal('E_STATE_WRITE');
      chmodSync(at(), 0o700);
      await store.write(recordsOf(1));
    });
  }
});
