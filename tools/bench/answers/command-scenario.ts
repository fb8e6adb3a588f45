import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { findPrograms } from '../../local-hosts/programs.js';
import type { BenchStage, Sample } from '../scenario.js';

const RUNS = 20;

/** Measures the whole process, as an operator starts it on a host. Node alone shows how fast this machine is. */
export async function measureCommand({ cluster }: BenchStage): Promise<readonly Sample[]> {
  const { node, ts } = findPrograms({ startDir: import.meta.dirname, node: process.execPath });
  const config = join(cluster.hosts[0]?.plan.dir ?? '', 'quorate.yaml');
  const measured = Array.from({ length: RUNS }, (): readonly Sample[] => [
    { metric: 'start to end', unit: 'ms', value: durationMs(node, [ts, 'show', 'server', '--config', config]) },
    { metric: 'node without a program', unit: 'ms', value: durationMs(node, ['-e', '0']) },
  ]);
  return measured.flat();
}

function durationMs(program: string, args: readonly string[]): number {
  // Node would spend 50 ms or more on certificates that a stock host does not name.
  const env = { ...process.env, NODE_EXTRA_CA_CERTS: undefined };
  const beganAtMs = performance.now();
  const { status, stderr } = spawnSync(program, args, { encoding: 'utf8', env });
  if (status !== 0) throw new Error(`${args.join(' ')} ended with ${status}: ${stderr}`);
  return performance.now() - beganAtMs;
}
