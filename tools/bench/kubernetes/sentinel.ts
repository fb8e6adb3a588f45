// The StatefulSet of sentinel.yaml, with its Services.

import { join } from 'node:path';
import type { KubernetesCluster } from '../../../test/kit/kubernetes/cluster.js';
import { SETTLE_MS, StatefulSet, type Pod } from '../../../test/kit/kubernetes/stateful-set.js';

const MANIFEST = join(import.meta.dirname, 'sentinel.yaml');
const PODS = ['rival-0', 'rival-1', 'rival-2'];

export class SentinelSet extends StatefulSet {
  static async install(cluster: KubernetesCluster): Promise<SentinelSet> {
    const ofPods = PODS.map((name) =>
      serviceOf(name, {
        clusterIP: fixedAddressOf(name),
        publishNotReadyAddresses: true,
        selector: { 'statefulset.kubernetes.io/pod-name': name },
      }),
    );
    await cluster.apply([
      ...ofPods,
      serviceOf('rival-sentinel', { selector: { 'app.kubernetes.io/instance': 'rival' } }),
    ]);
    await cluster.run(`kubectl apply --validate=false --filename '${MANIFEST}'`);
    return new SentinelSet(cluster, 'rival');
  }

  override async pods(): Promise<readonly Pod[]> {
    return (await super.pods()).map((pod) => ({ ...pod, address: fixedAddressOf(pod.name) }));
  }

  async uninstall(): Promise<void> {
    await this.cluster.run(`kubectl delete statefulset rival\nkubectl delete pvc ${this.selector}`);
  }

  /** Each Sentinel must know both replicas and both peers as healthy, or it could not fail over. */
  protected override async awaitMonitors(): Promise<void> {
    const ask = 'for kind in replicas sentinels; do redis-cli -p 26379 sentinel $kind mymaster; done';
    const checks = PODS.map(
      (pod) =>
        `kubectl exec ${pod} -c monitor -- sh -c '${ask}' | grep -A 1 -x flags | grep -cEx 'slave|sentinel' | grep -x 4`,
    );
    await this.cluster.until(checks.join('\n'), SETTLE_MS);
    await super.awaitMonitors();
  }
}

function fixedAddressOf(pod: string): string {
  return `10.42.0.10${pod.at(-1)}`;
}

function serviceOf(name: string, spec: object): object {
  const ports = Object.entries({ redis: 6379, sentinel: 26_379 }).map(([use, port]) => ({ name: use, port }));
  return { apiVersion: 'v1', kind: 'Service', metadata: { name }, spec: { ...spec, ports } };
}
