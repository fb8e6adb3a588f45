import { Socket } from 'node:net';
import v8 from 'node:v8';

const LOOK_MS = 1000;
/** A process that works for more than this part of the time is busy. */
const BUSY_PART = 0.05;

/** Sets up the JavaScript engine for a monitor: a small heap, and long times without work. */
export function tuneV8() {
  // By default V8 lets garbage pile up to three times the size of what is in use. After a flood of connections that would be
  // most of the monitor's memory.
  v8.setFlagsFromString('--heap-growing-percent=50');
  // The young generation is so small that waking other threads costs more than collecting it.
  v8.setFlagsFromString('--no-parallel-scavenge');
  // The code of a failover runs seldom, and then there is no time to compile it again.
  v8.setFlagsFromString('--no-flush-bytecode');
  optimiseWhileBusy();
  shareSocketShapes();
}

/**
 * Node copies the options of each new socket and adds some. V8 makes new hidden classes for every such copy: 1.3 KB a
 * connection that only a full collection frees. It stops that when it has seen options of many different shapes.
 */
function shareSocketShapes() {
  for (let n = 0; n < 32; n++) new Socket({ [`shape${n}`]: true }).destroy();
}

/**
 * An idle monitor runs little code, a few times a second. To optimise this code costs more time than it saves. So the
 * optimising compiler works only while the process is busy, as with load balancers, live pages or a flood. Newer versions of
 * V8 optimise later by themselves.
 */
function optimiseWhileBusy() {
  if (Number.parseInt(process.versions.node, 10) >= 24) return;
  let [before, wasBusy] = [performance.eventLoopUtilization(), false];
  v8.setFlagsFromString('--no-turbofan');
  const look = () => {
    const now = performance.eventLoopUtilization();
    const isBusy = performance.eventLoopUtilization(now, before).utilization > BUSY_PART;
    if (isBusy !== wasBusy) v8.setFlagsFromString(isBusy ? '--turbofan' : '--no-turbofan');
    [before, wasBusy] = [now, isBusy];
  };
  setInterval(look, LOOK_MS).unref();
}
