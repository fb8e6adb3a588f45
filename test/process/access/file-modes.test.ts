import { execFileSync, spawnSync } from 'node:child_process';
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { readConfig } from '../../../src/config/read.js';

const DAEMON = 1;
const NOBODY = 65_534;

describe('the warning about a world-readable file with a password', () => {
  let directory = '';
  before(() => chmodSync((directory = mkdtempSync(join(tmpdir(), 'quorate-config-'))), 0o755));
  after(() => rmSync(directory, { recursive: true }));

  it("suggests a command that makes the file readable only by the monitor's user", () => {
    const file = join(directory, 'quorate.yaml');
    writeFileSync(file, 'monitor: { address: 127.0.0.1, password: p }\ngroups: []\n');
    chmodSync(file, 0o644);
    const command =
      /run: (.*)$/.exec(
        readConfig(file, { hostName: 'ts01' }).warnings.find((text) => text.includes('world-readable')) ?? '',
      )?.[1] ?? '';
    // This machine may not have that user; `daemon` exists on every Debian system.
    execFileSync('sh', ['-c', command.replace('chgrp quorate', 'chgrp daemon')]);
    const readAs = (gid: number) => spawnSync('cat', [file], { uid: NOBODY, gid, encoding: 'utf8' }).stdout;
    expect([readAs(DAEMON).includes('password'), readAs(NOBODY)]).to.deep.equal([true, '']);
  });
});
