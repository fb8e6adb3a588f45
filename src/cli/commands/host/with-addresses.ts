// Lets a command that connects to servers resolve names as the monitor does, so that both reach the same ones.

import { hostsIn, type MonitorConfig } from '../../../config/config.js';
import { AddressBook } from '../../../platform/endpoint/address-book.js';
import type { Resolver } from '../../../platform/endpoint/resolver.js';
import { nodeFileSystem } from '../../../platform/files/file-system.js';
import { systemTimers } from '../../../platform/timers.js';

export async function withAddresses<T>(config: MonitorConfig, run: (resolver: Resolver) => Promise<T>): Promise<T> {
  const book = new AddressBook({
    fs: nodeFileSystem,
    self: config,
    hosts: () => hostsIn(config),
    timers: systemTimers,
  });
  try {
    await book.start();
    return await run(book);
  } finally {
    await book.close();
  }
}
