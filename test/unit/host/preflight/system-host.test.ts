import { chmodSync, mkdirSync, writeFileSync } from 'node:fs';
import { expect } from 'chai';
import { missingIn, readCapabilities } from '../../../../src/host/preflight/host-view.js';
import { createSystemHost } from '../../../../src/host/preflight/system-host.js';
import { identify } from '../../../../src/platform/processes/process-identity.js';
import { systemTimers as timers } from '../../../../src/platform/timers.js';
import { useTempDirectory } from '../../../kit/temp-directory.js';

describe('this host', () => {
  const at = useTempDirectory();

  const host = () => createSystemHost({ timers, searchPath: `:${at('none')}:${at()}`, findKeepalived: () => '/k' });

  it('gives the reason if a program cannot be run', () => {
    writeFileSync(at('plain'), '');
    writeFileSync(at('program'), '#!/bin/sh\n');
    chmodSync(at('program'), 0o755);
    mkdirSync(at('folder'));
    const reasons = [at('nothing'), at('folder'), at('plain'), at('program'), 'program', 'nothing', 'bin/program'].map(
      (name) => host().whyNotRun(name),
    );
    expect(reasons).to.deep.equal([
      'does not exist',
      'is not a file',
      'is not executable',
      null,
      null,
      'is not in the search path',
      'is not an absolute path, so it depends on where the monitor was started',
    ]);
  });

  it('distinguishes a directory from a file and from a missing path', () => {
    writeFileSync(at('plain'), '');
    expect([at(), at('plain'), at('nothing')].map((path) => host().isDirectory(path))).to.deep.equal([
      true,
      false,
      false,
    ]);
  });

  it('finds the running monitor by its lock, and ignores a stale lock', async () => {
    const own = await identify(process.pid);
    writeFileSync(at('lock'), `${JSON.stringify(own)}\n`);
    expect(await host().runningMonitor(at('lock'))).to.deep.include({
      pid: process.pid,
      capabilities: await readCapabilities('self'),
    });
    writeFileSync(at('lock'), `${JSON.stringify({ ...own, started: 'before/1' })}\n`);
    expect(await host().runningMonitor(at('lock'))).to.equal(null);
    expect(await host().runningMonitor(at('nothing'))).to.equal(null);
    writeFileSync(at('lock'), 'something else');
    expect(await host().runningMonitor(at('lock'))).to.equal(null);
  });

  it('lists the missing capabilities, and none if they are unknown', async () => {
    const needed = ['CAP_NET_ADMIN', 'CAP_NET_RAW'] as const;
    expect(missingIn(0n, needed)).to.deep.equal(needed);
    expect(missingIn(1n << 12n, needed)).to.deep.equal(['CAP_NET_RAW']);
    expect(missingIn((1n << 12n) | (1n << 13n), needed)).to.deep.equal([]);
    expect(missingIn(null, needed)).to.deep.equal([]);
    expect(await readCapabilities(0)).to.equal(null);
  });
});
