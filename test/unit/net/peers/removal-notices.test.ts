import { writeFileSync } from 'node:fs';
import { expect } from 'chai';
import { noticeKeyOf } from '../../../../src/net/peers/handshake/keys.js';
import { RemovalNotices } from '../../../../src/net/peers/removal-notices.js';
import { nodeFileSystem } from '../../../../src/platform/files/file-system.js';
import { createManualTimers } from '../../../kit/manual-timers.js';
import { useTempDirectory } from '../../../kit/temp-directory.js';
import { M } from '../../../kit/worlds/lab.js';

const keyOf = (n: number) => String(n).padStart(64, '0');

describe('the removal notices', () => {
  const path = useTempDirectory();
  const timers = createManualTimers();
  let notices: RemovalNotices;
  let changes: number;

  function open(): void {
    const [file, log, onChange] = [path('notices.json'), { warn: () => undefined }, () => void (changes += 1)];
    notices = new RemovalNotices({ file, fs: nodeFileSystem, timers, nowUnixMs: () => timers.nowMs(), onChange, log });
  }
  const restart = () => notices.close().then(open);

  beforeEach(() => {
    changes = 0;
    open();
  });
  afterEach(() => notices.close());

  it('keep the opening keys of earlier secrets across a restart', async () => {
    for (const secrets of [['old'], ['old', 'new'], ['new']]) notices.noteSecrets(secrets);
    await restart();
    expect(notices.keys).to.deep.equal(['old', 'new'].map(noticeKeyOf));
  });

  it('take the keys of other hosts as far as there is room, and make room for a new secret', () => {
    notices.noteSecrets(['own']);
    notices.noteKeys(Array.from({ length: 64 }, (_, n) => keyOf(n)));
    notices.noteKeys([keyOf(99)]);
    expect([notices.keys.length, notices.keys[0], notices.keys.at(-1)]).to.deep.equal([
      64,
      keyOf(1),
      noticeKeyOf('own'),
    ]);
    notices.noteSecrets(['next']);
    expect([notices.keys.length, ...notices.keys.slice(-2)]).to.deep.equal([64, ...['own', 'next'].map(noticeKeyOf)]);
  });

  it('keep the first notice across a restart', async () => {
    const atUnixMs = timers.nowMs();
    notices.receive(M(6));
    timers.advance(1000);
    notices.receive(M(7));
    await restart();
    expect([notices.removedAtUnixMs, changes]).to.deep.equal([atUnixMs, 1]);
  });

  it('end a notice only after five seconds on one link to its sender', async () => {
    notices.receive(M(6));
    notices.noteLink(M(7), true);
    notices.noteLink(M(6), true);
    timers.advance(4999);
    notices.noteLink(M(6), false);
    timers.advance(60_000);
    notices.noteLink(M(6), true);
    timers.advance(4999);
    expect(notices.removedAtUnixMs).not.to.equal(null);
    timers.advance(1);
    await restart();
    expect([notices.removedAtUnixMs, changes]).to.deep.equal([null, 2]);
  });

  it('start empty if their file is damaged', async () => {
    writeFileSync(path('notices.json'), '{"keys":["short"],"notice":');
    await restart();
    expect([notices.keys, notices.removedAtUnixMs]).to.deep.equal([[], null]);
  });
});
