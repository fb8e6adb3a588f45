import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fencedBlocks } from '../../kit/source/markdown.js';
import { readText } from '../../kit/source/source-tree.js';
import { between } from '../../kit/lab/hosts/cut.js';
import type { DocumentedPlan } from '../../kit/lab/clients/documented-client.js';
import type { Lab } from '../../kit/lab/lab.js';
import { startScript } from '../../kit/lab/hosts/lab-host.js';
import { quoratedProgram } from '../../kit/lab/hosts/monitor-program.js';
import { useLab } from '../../kit/lab/use-lab.js';

describe('a client that is set up as docs/guides/clients.md shows it', () => {
  let lab: Lab;

  useLab({ program: quoratedProgram() }, (opened) => (lab = opened));

  /** The sample for ioredis, with the addresses of the lab. */
  function sample(): string {
    const [source = ''] = fencedBlocks(readText('docs/guides/clients.md'), 'js');
    const hosts = ['10.0.0.5', '10.0.0.6', '10.0.0.7'];
    return hosts.reduce((text, host, place) => text.replace(host, lab.host(place + 1).address), source);
  }

  it('writes again when the host of the master vanishes', async () => {
    const old = await lab.master();
    const logFile = join(old.dir, 'documented.writes');
    const argument: DocumentedPlan = { source: sample().replace(/^import .*$/m, ''), everyMs: 20, logFile };
    const place = { host: lab.clientHost, dir: old.dir, network: lab.network };
    await startScript({ script: 'clients/documented-client.ts', name: 'documented-client', argument, ...place });
    const lastMs = () => (existsSync(logFile) ? Number(readFileSync(logFile, 'utf8').trim().split('\n').at(-1)) : 0);
    await lab.waitFor('the first write', () => (lastMs() > 0 ? null : 'none yet'));
    const cutMs = lab.cut(between([old.number], lab.others(old.number)));
    const missing = () => (lastMs() > cutMs + 1000 ? null : 'it waits for the old master');
    await lab.waitFor('a write to the new master', missing);
  });
});
