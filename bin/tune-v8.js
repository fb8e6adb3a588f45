import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { Socket } from 'node:net';
import v8 from 'node:v8';

const REQUEST = 'http.server.request.start';
/** In one second. */
const MANY_REQUESTS = 50;

/** Sets up the JavaScript engine for a monitor: a small heap, and long times without work. */
export function tuneV8() {
  // By default V8 lets garbage pile up to three times the size of what is in use. After a flood of connections that would be
  // most of the monitor's memory.
  v8.setFlagsFromString('--heap-growing-percent=50');
  // The young generation is so small that waking other threads costs more than collecting it.
  v8.setFlagsFromString('--no-parallel-scavenge');
  // The code of a failover runs seldom, and then there is no time to compile it again.
  v8.setFlagsFromString('--no-flush-bytecode');
  optimiseLate();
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
 * An idle monitor runs little code, ten times a second. To optimise this code costs more time than it saves, and a request
 * now and then does not change that. But many load balancers and live pages ask often: then code is optimised as usual. Newer
 * versions of V8 optimise later by themselves, and do not have this option.
 */
function optimiseLate() {
  if (Number.parseInt(process.versions.node, 10) >= 24) return;
  v8.setFlagsFromString('--interrupt-budget=3000000');
  let [requests, sinceMs] = [0, 0];
  const count = () => {
    if (performance.now() - sinceMs > 1000) [requests, sinceMs] = [0, performance.now()];
    if (++requests < MANY_REQUESTS) return;
    unsubscribe(REQUEST, count);
    // The default of Node 20.
    v8.setFlagsFromString('--interrupt-budget=67584');
  };
  subscribe(REQUEST, count);
}
