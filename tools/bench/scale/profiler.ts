// Preloaded into a monitor. SIGURG starts a V8 CPU profile; the next one writes it to the working directory.

import { renameSync, writeFileSync } from 'node:fs';
import { Session } from 'node:inspector';

// The monitor's helper programs are not profiled.
delete process.env['NODE_OPTIONS'];

const session = new Session();
let isRunning = false;
session.connect();
session.post('Profiler.enable');
process.on('SIGURG', () => {
  isRunning = !isRunning;
  if (isRunning) return session.post('Profiler.start');
  session.post('Profiler.stop', (_error, { profile }) => {
    writeFileSync('latest.new', JSON.stringify(profile));
    renameSync('latest.new', 'latest.cpuprofile');
  });
});
