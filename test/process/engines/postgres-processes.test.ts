import { spawn } from 'node:child_process';
import { symlinkSync } from 'node:fs';
import { expect } from 'chai';
import { SERVER_PROGRAMS, archiversIn, processesIn } from '../../../src/engines/postgres/agent/server/processes.js';
import { useTempDirectory } from '../../kit/temp-directory.js';
import { waitFor } from '../../kit/wait-for.js';

describe('the archiver of PostgreSQL', () => {
  const pathOf = useTempDirectory();

  // A real child has the title only for a moment. This shell's child keeps it until its input ends.
  it('is told from the child that is about to run the archive command', async () => {
    symlinkSync('/bin/bash', pathOf('postgres'));
    const archiver = spawn(pathOf('postgres'), ['-c', '(read); :'], { argv0: 'postgres: archiver', cwd: pathOf() });
    try {
      await waitFor('the child', () => processesIn(pathOf(), SERVER_PROGRAMS).length === 2);
      expect(archiversIn(pathOf())).to.deep.equal([archiver.pid]);
    } finally {
      archiver.stdin.end();
    }
  });
});
