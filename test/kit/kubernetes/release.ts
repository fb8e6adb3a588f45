// A release of the chart on the test cluster.

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { readVersion } from '../../../src/platform/files/package-file.js';
import { ROOT } from '../../../tools/root.js';
import type { KubernetesCluster } from './cluster.js';
import { SETTLE_MS, StatefulSet, type Pod } from './stateful-set.js';

export const CHART = join(ROOT, 'deploy/quorate');

/** By dotted key, as for `--set`. */
export type Values = Readonly<Record<string, string | number | boolean>>;

export class Release extends StatefulSet {
  #values: Values = {};

  static async install(cluster: KubernetesCluster, name: string, values: Values = {}): Promise<Release> {
    const release = new Release(cluster, name);
    await release.upgrade(values);
    return release;
  }

  /** Adds to the earlier values, and waits until the release has settled. */
  async upgrade(values: Values): Promise<void> {
    const all = { ...this.#values, ...values };
    const options = Object.entries({ 'monitor.image': await monitorImage(), ...all }).map(
      ([key, value]) => `--set '${key}=${value}'`,
    );
    await this.cluster.run(`helm upgrade --install ${this.name} '${CHART}' ${options.join(' ')}`);
    this.#values = all;
    await this.settle();
  }

  /** Also deletes the volumes. */
  async uninstall(): Promise<void> {
    await this.cluster.run(`helm uninstall ${this.name} --ignore-not-found\nkubectl delete pvc ${this.selector}`);
  }

  /** Runs `ts` in a pod. Resolves with all its output, whatever the exit code. */
  ts(words: string, pod = `${this.name}-0`): Promise<string> {
    return this.cluster.run(`kubectl exec ${pod} -- ts ${words} 2>&1 || true`);
  }

  async switchTo(pod: string): Promise<void> {
    await this.cluster.until(`kubectl exec ${pod} -- ts switchover ${pod}`);
  }

  /** Where the pod's volume is on this machine. */
  async volumeOf({ name, node }: Pod): Promise<string> {
    const volume = await this.cluster.run(`kubectl get pvc data-${name} --output jsonpath={.spec.volumeName}`);
    return join(this.cluster.directory, `node${node}/lib/volumes`, volume);
  }

  /** Saves the state and the logs of all pods in a file. */
  async saveLogs(file: string): Promise<void> {
    const logs = `kubectl logs ${this.selector} --all-containers --prefix --tail 300 --ignore-errors`;
    const text = await this.cluster.run(`kubectl get pods --output wide; ${logs} 2>&1 || true`);
    writeFileSync(file, [await this.ts('status'), await this.ts('show server'), text].join('\n'));
  }

  protected override client(): string {
    const tls = this.#values['tls.enabled'] === true ? ' --tls --cacert /tls/ca.crt' : '';
    return `${this.#values['flavor'] ?? 'redis'}-cli${tls}`;
  }

  protected override async awaitMonitors(): Promise<void> {
    const each = `for pod in $(kubectl get pods ${this.selector} --output name); do kubectl exec $pod -- ts status >&2; done`;
    await this.cluster.until(each, SETTLE_MS);
    await super.awaitMonitors();
  }
}

export async function monitorImage(): Promise<string> {
  return `localhost/quorate:${await readVersion()}`;
}
