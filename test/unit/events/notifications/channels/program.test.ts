import { readFileSync, writeFileSync } from 'node:fs';
import { expect } from 'chai';
import { createProgram } from '../../../../../src/events/notifications/channels/program.js';
import { problemText, messageOf } from '../../../../../src/events/notifications/channels/channel.js';
import { createRunCommand } from '../../../../../src/platform/processes/run-command.js';
import { systemTimers as timers } from '../../../../../src/platform/timers.js';
import { NEW_MASTER, SERVER_UP } from './messages.js';
import { useTempDirectory } from '../../../../kit/temp-directory.js';

describe('a program that receives events', () => {
  const at = useTempDirectory();

  const programOf = (script: string) => {
    const file = at('hook');
    writeFileSync(file, `#!/bin/sh\n${script}\n`, { mode: 0o755 });
    return createProgram({ command: [file, 'own'], run: createRunCommand({ timers }) });
  };

  it('is run even for an event whose text contains control characters', async () => {
    const output = at('strange');
    await programOf(`echo "$7" > ${output}`).send([messageOf({ ...SERVER_UP, text: 'a\0b\nc' }, () => [])]);
    expect(readFileSync(output, 'utf8')).to.equal('a?b?c\n');
  });

  it('receives the old master, the new master and the reasons as arguments', async () => {
    const output = at('output');
    const program = programOf(`for word; do echo "$word"; done >> ${output}`);
    await program.send([NEW_MASTER]);
    await program.send([SERVER_UP]);
    expect(readFileSync(output, 'utf8').trimEnd().split('\n')).to.deep.equal([
      'own',
      'master-changed',
      'g',
      '10.0.0.5:6379',
      '10.0.0.6:6379',
      '3',
      NEW_MASTER.text,
      '10.0.0.6:26379 considers 10.0.0.5:6379 down (refused); failover completed in 90 ms',
      'own',
      'server-up',
      'g',
      '-',
      '-',
      '1',
      'a server is up',
      '-',
    ]);
  });

  it('has not accepted the event if it fails', async () => {
    const problem = await programOf('echo no space >&2; exit 3')
      .send([SERVER_UP])
      .then(() => null, problemText);
    expect(problem).to.equal(`${at('hook')}: no space`);
  });
});
