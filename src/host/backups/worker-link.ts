// The monitor's side of `quorate-backup`. That program has its own unit, so that neither a scratch server nor a hung
// file system can take the memory or the threads that leases depend on.

import * as z from 'zod/mini';
import { jobSchema, readJobResult, type JobControl, type JobResult } from '../../engines/contract/jobs.js';
import { launch, launcherFor } from '../../platform/processes/launcher.js';
import { serverSchema } from '../../platform/values/schemas.js';

const command = z.array(z.string());
const textOrNull = z.nullable(z.string());

/** The first line of the program's input. The end of its input cancels the job. */
export const workerRequestSchema = z.object({
  job: jobSchema,
  group: z.string(),
  engine: z.string(),
  runId: z.string(),
  directory: z.string(),
  settings: z.object({ command, verify_command: command, upload_command: command, timeout: z.number() }),
  engineKeys: z.record(z.string(), z.unknown()),
  auth: z.nullable(z.object({ user: textOrNull, password: textOrNull })),
  tls: z.nullable(z.object({ ca: textOrNull, cert: textOrNull, key: textOrNull, isVerified: z.boolean() })),
  local: z.nullable(serverSchema),
  /** What the monitor's resolver knows: this host, where it reaches its own servers, and the address of the job's. */
  self: z.object({ address: z.string(), listen: textOrNull }),
  localAddress: textOrNull,
  address: textOrNull,
});
export type WorkerRequest = z.output<typeof workerRequestSchema>;

/** Rejects with the reason for a failure. */
export async function runInWorker(request: WorkerRequest, control: JobControl): Promise<JobResult> {
  const program = launch(launcherFor('quorate-backup'));
  program.input.write(`${JSON.stringify(request)}\n`);
  try {
    const result = await readJobResult(program.output, control);
    if (result === null) throw new Error(`quorate-backup has failed: ${await program.ended}`);
    return result;
  } finally {
    program.detach();
  }
}
