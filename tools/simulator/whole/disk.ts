// The disk of a simulated host. It writes through to a scratch directory without flushing, so that `ts` and tests can
// read the files as they would on a real host. Each operation takes virtual time, and a crash can fall between any two.

import * as fs from 'node:fs';
import type { FileSystem } from '../../../src/platform/files/file-system.js';
import type { SimulatedProcess } from './process.js';

export class Disk {
  /** The duration of an operation that flushes. The others take an eighth of this. */
  flushMs = 1;
  /** Whether every write fails with ENOSPC. */
  isFull = false;
  /** Whether every change fails with EROFS. */
  isReadOnly = false;

  /** The disk as one process uses it. */
  openedBy(owner: SimulatedProcess): FileSystem {
    const quick = <T>(perform: () => T) => owner.call(this.flushMs / 8, perform);
    const change = (perform: () => unknown, ms = this.flushMs / 8) =>
      owner.call(ms, () => {
        if (this.isReadOnly) throw Object.assign(new Error('EROFS: read-only file system'), { code: 'EROFS' });
        perform();
      });
    const write = (perform: () => unknown, ms = this.flushMs) =>
      change(() => {
        if (this.isFull) throw Object.assign(new Error('ENOSPC: no space left on device, write'), { code: 'ENOSPC' });
        perform();
      }, ms);
    return {
      readText: (file) => quick(() => fs.readFileSync(file, 'utf8')),
      writeDurably: (file, text) =>
        write(() => {
          fs.rmSync(file, { force: true });
          fs.writeFileSync(file, text, { mode: 0o600 });
        }),
      append: (file, text) => write(() => fs.appendFileSync(file, text, { mode: 0o600 }), this.flushMs / 8),
      openSized: async (file, bytes) => {
        const sizeOf = () => fs.statSync(file, { throwIfNoEntry: false })?.size ?? 0;
        if ((await quick(sizeOf)) < bytes)
          await write(() => fs.writeFileSync(file, Buffer.alloc(bytes), { mode: 0o600 }));
        return {
          writeDurably: (content, at) => write(() => overwrite(file, content, at)),
          isInPlace: () => quick(() => fs.existsSync(file)),
          close: () => Promise.resolve(),
        };
      },
      rename: (from, to) => change(() => fs.renameSync(from, to)),
      link: (existing, name) => change(() => fs.linkSync(existing, name)),
      remove: (file) => change(() => fs.rmSync(file, { force: true })),
      makeDirectory: (directory) => quick(() => void fs.mkdirSync(directory, { recursive: true, mode: 0o700 })),
      syncDirectory: () => owner.call(this.flushMs, () => undefined),
    };
  }
}

function overwrite(file: string, content: Buffer, at: number): void {
  const descriptor = fs.openSync(file, 'r+');
  try {
    fs.writeSync(descriptor, content, 0, content.length, at);
  } finally {
    fs.closeSync(descriptor);
  }
}
