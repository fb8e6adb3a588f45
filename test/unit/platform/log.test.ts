import { execFileSync } from 'node:child_process';
import { constants, openSync, readFileSync } from 'node:fs';
import { Socket } from 'node:net';
import { expect } from 'chai';
import { AppError } from '../../../src/platform/errors.js';
import { createLog, LogTail } from '../../../src/platform/log.js';
import { readLogLines } from '../../kit/log-lines.js';
import { waitFor } from '../../kit/wait-for.js';
import { useTempDirectory } from '../../kit/temp-directory.js';

describe('createLog', () => {
  const at = useTempDirectory();

  const open = (name: string) =>
    createLog({
      level: 'info',
      descriptor: openSync(at(name), 'a'),
      name: 'ts01',
      onFault: (error) => expect.fail(error.message),
    });

  it('appends one JSON line per event and flushes on close', async () => {
    for (const round of [1, 2]) {
      const owned = open('log');
      owned.log.info({ round }, 'started');
      owned.log.debug({}, 'not shown');
      await owned.close();
    }
    const events = readLogLines(readFileSync(at('log'), 'utf8'));
    expect(events.map(({ msg, round, monitor }) => ({ msg, round, monitor }))).to.deep.equal([
      { msg: 'started', round: 1, monitor: 'ts01' },
      { msg: 'started', round: 2, monitor: 'ts01' },
    ]);
  });

  it('discards a line that comes after the close, as when a child process ends late', async () => {
    const owned = open('log');
    await owned.close();
    owned.log.warn({}, 'late');
    await owned.close();
    expect(readFileSync(at('log'), 'utf8')).to.equal('');
  });

  it('logs the message and the stack of an error, but never the arguments of a command', async () => {
    const owned = open('log');
    const cause = Object.assign(new Error('ERR unknown command `auth`, with args beginning with: `watchword` '), {
      command: { name: 'auth', args: ['watchword'] },
    });
    const error = new AppError('E_LISTEN', 'cannot go on', { cause });
    owned.log.warn({ err: Object.assign(error, { previousErrors: [cause] }) }, 'failed');
    owned.log.warn({ err: 'no error at all' }, 'failed');
    await owned.close();
    const text = readFileSync(at('log'), 'utf8');
    expect(text).to.not.include('watchword');
    const [first = '', second = ''] = text.split('\n');
    const { err } = JSON.parse(first) as { err: Record<string, unknown> };
    expect(err).to.deep.include({ type: 'AppError', message: 'cannot go on', code: 'E_LISTEN' });
    expect(err['cause']).to.include({ type: 'Error', message: 'ERR unknown command `auth`' });
    expect(err['stack']).to.include('log.test.ts');
    expect(JSON.parse(second)).to.have.nested.property('err.message', 'no error at all');
  });

  it('reports how many lines were dropped while the reader stalled', async () => {
    const pipe = at('pipe');
    execFileSync('mkfifo', [pipe]);
    const reader = new Socket({ fd: openSync(pipe, constants.O_RDONLY | constants.O_NONBLOCK) });
    const owned = open('pipe');
    for (let n = 0; n < 60; n += 1) owned.log.info({ n, filling: 'x'.repeat(100_000) }, 'line');
    let text = '';
    reader.on('data', (chunk: Buffer) => void (text += chunk.toString()));
    await waitFor('the number of lines', () => text.includes('log lines dropped'));
    await owned.close();
    const lines = readLogLines(text);
    const kept = lines.filter(({ msg }) => msg === 'line').length;
    expect(kept).to.be.within(1, 59);
    expect(lines.filter(({ msg }) => msg !== 'line').map((line) => line['lines'])).to.deep.equal([60 - kept]);
  });
});

describe('LogTail', () => {
  it('keeps lines in order and evicts the oldest', () => {
    const lines = new LogTail(12);
    for (const line of ['one\n', 'two\n', 'three\n', 'four\n']) lines.add(line);
    expect(lines.read()).to.deep.equal(['three', 'four']);
  });

  it('drops a line that exceeds its capacity', () => {
    const lines = new LogTail(5);
    lines.add('far too long\n');
    expect(lines.read()).to.deep.equal([]);
    lines.add('ok\n');
    expect(lines.read()).to.deep.equal(['ok']);
  });
});
