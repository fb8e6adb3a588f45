import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { serverId } from '../../../sentinel/index.js';
import { createRedisEngine } from '../../../src/engines/redis/engine.js';
import { createFencer } from '../../../src/host/fence/fencer.js';
import { createPortBlock } from '../../../src/host/fence/port-block.js';
import { nodeFileSystem } from '../../../src/platform/files/file-system.js';
import { createCoprocessPool } from '../../../src/platform/processes/coprocess.js';
import { uptimeAfter } from '../../../src/platform/processes/uptime.js';
import { systemTimers } from '../../../src/platform/timers.js';
import { listLog } from '../../kit/list-log.js';

/** A program that fences the server in its argument once, and prints the result of each fencing method. */
const server = serverId(process.argv[2] ?? '');
const directory = mkdtempSync(join(tmpdir(), 'quorate-fence-once-'));
const log = listLog([]);
const programs = createCoprocessPool({ timers: systemTimers, log });
const engine = createRedisEngine({
  auth: { user: null, password: null },
  tls: null,
  replicaTimeoutSeconds: 10,
  home: { directory, fs: nodeFileSystem, group: 'telemetry', log },
  clientName: 'quorate-test',
  timers: systemTimers,
});
await engine.start?.();
const toServer = engine.attach(server);
const fencer = createFencer({
  engine,
  portBlock: createPortBlock(() => programs('quorate-block')),
  hasPacketFilter: true,
  timers: systemTimers,
  nowUnixMs: Date.now,
  uptimeAfter,
  log,
  onFenceAttempt: ({ method, result }) => console.log(`${method} ${result}`),
  openProcesses: () => programs('quorate-process'),
});
fencer.attach(toServer);
console.log(JSON.stringify(await fencer.fence(server, { askMs: 2000, timeoutMs: 5000, lastResort: 'kill' })));
await fencer.close();
await toServer.close();
await engine.close?.();
rmSync(directory, { recursive: true });
