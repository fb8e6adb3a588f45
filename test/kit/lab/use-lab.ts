import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { startBothClients } from './both-clients.js';
import type { Lab } from './lab.js';
import { openLab } from './open-lab.js';
import type { LabHost } from './hosts/lab-host.js';
import { requireLab } from './hosts/permission.js';

/** The hooks of a suite with one lab for all tests. The group is well before each test, and faults end after it. */
export function useLab(options: Parameters<typeof openLab>[0], take: (lab: Lab) => void): void {
  let lab: Lab | null = null;

  before(async function () {
    requireLab(this);
    lab = await openLab(options);
    take(lab);
  });

  beforeEach(() => lab?.settle());

  afterEach(async function () {
    for (const { dir } of this.currentTest?.state === 'failed' ? (lab?.hosts ?? []) : []) {
      const file = join(dir, 'quorated.log');
      if (existsSync(file)) process.stderr.write(`--- ${file}\n${readFileSync(file, 'utf8').slice(-12_000)}\n`);
    }
    await lab?.restore();
  });

  after(() => lab?.close());
}

/** As `useLab`, with two clients that write before each test begins. */
export function useLabWithClients(
  options: Parameters<typeof openLab>[0],
  take: (lab: Lab, master: LabHost) => void,
): void {
  let lab: Lab | null = null;

  useLab(options, (opened) => (lab = opened));

  beforeEach(async () => {
    if (lab === null) return;
    const master = await lab.master();
    await startBothClients(lab, master.number);
    take(lab, master);
  });
}
