import { readFileSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { expect } from 'chai';
import { createTrackFile } from '../../../../../src/host/virtual-address/keepalived/track-file.js';
import { nodeFileSystem } from '../../../../../src/platform/files/file-system.js';
import { useTempDirectory } from '../../../../kit/temp-directory.js';

describe('a track file', () => {
  const at = useTempDirectory();
  const path = () => at('g.hold');
  const track = (changes: Partial<typeof nodeFileSystem> = {}) =>
    createTrackFile({ fs: { ...nodeFileSystem, ...changes }, file: path() });

  it('is replaced atomically, and no temporary file is left', async () => {
    const steps: string[] = [];
    const file = track({
      writeDurably: async (name, text) => {
        steps.push(`write ${name.slice(at().length)}`);
        await nodeFileSystem.writeDurably(name, text);
      },
      rename: async (from, to) => {
        steps.push(`rename ${from.slice(at().length)} ${to.slice(at().length)}`);
        await nodeFileSystem.rename(from, to);
      },
    });
    expect(await file.read(), 'a missing file').to.equal(null);
    expect(await file.write(true)).to.equal(null);
    expect([readFileSync(path(), 'utf8'), await file.read()]).to.deep.equal(['1\n', true]);
    expect(await file.write(false)).to.equal(null);
    expect([readFileSync(path(), 'utf8'), await file.read()]).to.deep.equal(['0\n', false]);
    expect(steps.slice(0, 2)).to.deep.equal(['write /g.hold.new', 'rename /g.hold.new /g.hold']);
    expect(readdirSync(at())).to.deep.equal(['g.hold']);
  });

  for (const [text, mayHold] of [
    ['1', true],
    ['0', false],
    [' 7\n', true],
    ['', null],
    ['nonsense', null],
    ['1'.repeat(100), null],
  ] as const) {
    it(`with the content ${JSON.stringify(text.slice(0, 10))} is read as ${mayHold}`, async () => {
      writeFileSync(path(), text);
      expect(await track().read()).to.equal(mayHold);
    });
  }

  it('is not written if its directory is missing, and the directory is not created', async () => {
    rmSync(at(), { recursive: true });
    expect(await track().write(false)).to.equal(
      `the track file ${path()} cannot be written: its directory is missing; create it before keepalived starts`,
    );
    expect(await track().read()).to.equal(null);
  });
});
