import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { archiveOf } from '../../../../../src/cli/commands/cluster/report.js';
import { runCommand } from '../../../../kit/run-command.js';

describe('an archive created by ts', () => {
  it('can be unpacked by tar, whatever the file sizes', async () => {
    const directory = mkdtempSync(join(tmpdir(), 'quorate-tar-'));
    const texts = ['', 'a', 'ä'.repeat(256), 'x'.repeat(513), `${'line\n'.repeat(5000)}`];
    const files = texts.map((text, place) => ({ name: `10.0.0.5/${place}.txt`, text }));
    try {
      writeFileSync(join(directory, 'a.tar.gz'), archiveOf('report', files, Date.UTC(2027, 0, 15)));
      await runCommand('tar', ['-xzf', join(directory, 'a.tar.gz'), '-C', directory]);
      for (const { name, text } of files) expect(readFileSync(join(directory, 'report', name), 'utf8')).to.equal(text);
    } finally {
      rmSync(directory, { recursive: true });
    }
  });
});
