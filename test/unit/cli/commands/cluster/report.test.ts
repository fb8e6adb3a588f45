import { readFileSync, writeFileSync } from 'node:fs';
import { expect } from 'chai';
import { archiveOf } from '../../../../../src/cli/commands/cluster/report.js';
import { runCommand } from '../../../../kit/run-command.js';
import { useTempDirectory } from '../../../../kit/temp-directory.js';

describe('an archive created by ts', () => {
  const at = useTempDirectory();

  it('can be unpacked by tar, whatever the file sizes', async () => {
    const texts = ['', 'a', 'ä'.repeat(256), 'x'.repeat(513), `${'line\n'.repeat(5000)}`];
    const files = texts.map((text, place) => ({ name: `10.0.0.5/${place}.txt`, text }));
    writeFileSync(at('a.tar.gz'), archiveOf('report', files, Date.UTC(2027, 0, 15)));
    await runCommand('tar', ['-xzf', at('a.tar.gz'), '-C', at()]);
    for (const { name, text } of files) expect(readFileSync(at('report', name), 'utf8')).to.equal(text);
  });
});
