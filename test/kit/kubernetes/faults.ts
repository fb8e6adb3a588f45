// What happens to the master in the tests and in the benchmark. Each fault also undoes itself.

import type { Pod, StatefulSet } from './stateful-set.js';
import type { Traffic } from './traffic.js';

export type Fault = (set: StatefulSet, traffic: Traffic) => Promise<unknown>;

export const FAULTS = {
  delete: ({ cluster }, { master }) => cluster.run(`kubectl delete pod ${master.name}`),
  drain: ({ cluster }, { master }) =>
    cluster.run(`kubectl drain node${master.node} --delete-emptydir-data\nkubectl uncordon node${master.node}`),
  restart: ({ cluster, name }) => cluster.run(`kubectl rollout restart statefulset ${name}`),
  kill: signalServer('KILL'),
  hang: signalServer('STOP'),
  cut: ({ cluster }, traffic) =>
    traffic.duringLapse(async () => {
      await cluster.cut(traffic.master.node);
      try {
        await traffic.awaitWrites(['sentinel', 'service']);
      } finally {
        await cluster.reconnect(traffic.master.node);
      }
    }),
  power: async ({ cluster }, traffic) => {
    await traffic.duringLapse(() => cluster.powerOff(traffic.master.node));
    try {
      await traffic.awaitWrites(['sentinel', 'service']);
    } finally {
      await cluster.powerOn(traffic.master.node);
    }
  },
  'delete-all': ({ cluster, selector }) => cluster.run(`kubectl delete pods ${selector}`),
} satisfies Record<string, Fault>;

/** The PID, for `KubernetesCluster.run`, of the pod's process whose command line matches. Needs no API server. */
export function processOf({ cluster }: StatefulSet, { name }: Pod, pattern: string): Promise<string> {
  return cluster.run(
    `for pid in $(pgrep --full '^${pattern}'); do [ "$(nsenter --uts --target $pid hostname)" != ${name} ] || { echo $pid; exit; }; done; false`,
  );
}

export const SERVER = 'redis-server .*:6379';
export const GUARD = '/usr/lib/quorate/node .*quorate-fence';
export const MONITOR = '/usr/lib/quorate/node .*quorated';

function signalServer(signal: 'KILL' | 'STOP'): Fault {
  return async (set, traffic) => {
    const pid = await processOf(set, traffic.master, SERVER);
    await traffic.duringLapse(() => set.cluster.run(`kill -${signal} ${pid}`));
    await traffic.awaitWrites(['sentinel']);
    await set.cluster.run(`kill -CONT ${pid} || true`);
  };
}
