// Tunes V8 for a mostly idle daemon with a small heap.

import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { Socket } from 'node:net';
import v8 from 'node:v8';

const REQUEST = 'http.server.request.start';
/** Per second. */
const MANY_REQUESTS = 50;
/** The share of a core, averaged over about ten seconds, above which the process is busy. The start and the warm-up do not count. */
const [BUSY, STARTUP_MS] = [0.04, 10_000];

/**
 * How much bytecode a function runs before it is optimized. `busy` is the default of Node 20. With that, a start or a
 * failover of many groups spends nearly half of its CPU time in the compiler.
 */
const BUDGETS = { idle: 3_000_000, manyGroups: 500_000, busy: 67_584 };

/** From this number of groups, a start is worth the memory of V8's optimizing compiler. */
const MANY_GROUPS = 20;

/** @returns a function to be called with the number of groups */
export function tuneV8() {
  // The young generation keeps its initial size.
  v8.setFlagsFromString('--semi-space-growth-factor=1');
  // By default V8 lets garbage grow to three times the live heap, which would dominate memory after a connection flood.
  v8.setFlagsFromString('--heap-growing-percent=50');
  // The young generation is so small that waking other threads costs more than collecting it.
  v8.setFlagsFromString('--no-parallel-scavenge');
  // Probes live long while a start has a backlog. V8 would conclude that they always do, and from then on allocate them
  // in the old generation, where each keeps its reply in memory until the next full collection.
  v8.setFlagsFromString('--no-allocation-site-pretenuring');
  // Failover code runs rarely, and must not wait to be recompiled.
  v8.setFlagsFromString('--no-flush-bytecode');
  const major = Number.parseInt(process.versions.node, 10);
  let hasMany = false;
  const optimize =
    major <= 20
      ? optimizeLate(() => (hasMany ? BUDGETS.manyGroups : BUDGETS.busy))
      : compileWhenBusy(['sparkplug', 'turbofan', ...(major >= 24 ? ['maglev'] : [])]);
  onceBusy(optimize);
  shareSocketShapes();
  return (groups) => {
    if (hasMany || groups < MANY_GROUPS) return;
    hasMany = true;
    optimize();
    v8.setFlagsFromString('--semi-space-growth-factor=2');
  };
}

/**
 * Node copies and extends the options of each new socket, and V8 creates hidden classes for every copy: 1.3 KB per
 * connection, freed only by a full collection. V8 stops doing so once it has seen many different object shapes.
 */
function shareSocketShapes() {
  for (let n = 0; n < 32; n++) new Socket({ [`shape${n}`]: true }).destroy();
}

/**
 * An idle monitor runs so little code that optimizing it costs more than it saves. Normal optimization resumes when it
 * is busy, as with many groups, or under frequent requests, as from load balancers. Only Node 20 has this flag.
 */
function optimizeLate(budget) {
  v8.setFlagsFromString(`--interrupt-budget=${BUDGETS.idle}`);
  let [requests, sinceMs] = [0, 0];
  const count = () => {
    if (performance.now() - sinceMs > 1000) [requests, sinceMs] = [0, performance.now()];
    if (++requests >= MANY_REQUESTS) resume();
  };
  const resume = () => {
    unsubscribe(REQUEST, count);
    v8.setFlagsFromString(`--interrupt-budget=${budget()}`);
  };
  subscribe(REQUEST, count);
  return resume;
}

/** V8's compilers and their output take about 13 MB, and save an idle monitor no time. They are off until it is busy. */
function compileWhenBusy(compilers) {
  for (const compiler of compilers) v8.setFlagsFromString(`--no-${compiler}`);
  return () => {
    for (const compiler of compilers) v8.setFlagsFromString(`--${compiler}`);
  };
}

function onceBusy(run) {
  const watch = (average) => {
    const [before, sinceMs] = [process.cpuUsage(), performance.now()];
    setTimeout(() => {
      const { user, system } = process.cpuUsage(before);
      const next = 0.9 * average + (0.1 * (user + system)) / 1000 / (performance.now() - sinceMs);
      if (next < BUSY) watch(next);
      else run();
    }, 1000).unref();
  };
  setTimeout(watch, STARTUP_MS, 0).unref();
}
