// The hooks and checks that the Kubernetes tests share.

import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { KubernetesCluster } from '../../kit/kubernetes/cluster.js';
import type { Fault } from '../../kit/kubernetes/faults.js';
import { Release } from '../../kit/kubernetes/release.js';
import { Traffic } from '../../kit/kubernetes/traffic.js';
import { reportText, violationsOf, type SetReport } from '../../kit/lab/writes/set-report.js';

/** One cluster for the suite. After a failure, the logs of the release `cache` are saved. */
export function useCluster(suite: Mocha.Suite): () => KubernetesCluster {
  let cluster: KubernetesCluster;
  suite.timeout(900_000);
  before(async function () {
    cluster = await KubernetesCluster.start();
  });
  afterEach(async function () {
    if (this.currentTest?.state !== 'failed') return;
    const file = join(tmpdir(), `quorate-pods-${Date.now()}.log`);
    await new Release(cluster, 'cache').saveLogs(file);
    process.stderr.write(`${this.currentTest.err?.message}\nThe logs of the pods are in ${file}\n`);
  });
  after(() => cluster?.close());
  return () => cluster;
}

/** Clients write throughout. Two servers never acknowledge at once, and only a fault's lapse may lose a write. */
export async function survive(release: Release, fault: Fault): Promise<SetReport> {
  const traffic = await Traffic.start(release);
  try {
    await fault(release, traffic);
    const report = await traffic.finish();
    expect(violationsOf(report), reportText(report)).to.deep.equal([]);
    return report;
  } finally {
    await traffic.stop();
  }
}
