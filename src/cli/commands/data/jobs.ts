// Runs a backup job on one host of a group, and shows its progress.

import { jobDocumentSchema, type JobDocument, type JobRequest } from '../../../api/job.js';
import { lowered } from '../../../api/operation.js';
import { AppError, type ErrorCode } from '../../../platform/errors.js';
import { printable } from '../../../platform/values/printable.js';
import type { MonitorClient } from '../../client/monitor-client.js';
import { groupPath } from '../../client/requests.js';
import { retry } from '../../client/retry.js';
import { withHostMonitor, type CommonOptions } from '../../client/session.js';
import type { Io } from '../../terminal/io.js';

export interface JobOrder extends JobRequest {
  readonly host: string;
  /** Begins a sentence, such as "Backing up main on 10.0.0.6". */
  readonly activity: string;
}

/** How long the host may be busy with another job, or unreachable. */
const PATIENCE_MS = 30_000;

/** Rejects with E_ENGINE_OPERATION if the job fails. */
export async function runJob(
  io: Io,
  options: CommonOptions & { readonly group: string },
  { host, activity, ...body }: JobOrder,
): Promise<JobDocument> {
  const ask = (code: ErrorCode, request: (client: MonitorClient) => Promise<JobDocument>) =>
    retry(io, { codes: [code], timeoutMs: PATIENCE_MS }, () => withHostMonitor(io, host, options, request));
  let job = await ask('E_BUSY', (client) =>
    client.change('POST', `${groupPath(options.group)}/jobs/start`, { body, read: jobDocumentSchema }),
  );
  if (body.dry_run === true) return job;
  const [{ stderr }, label, path] = [io, printable(activity), `/api/v1/jobs/${encodeURIComponent(job.id)}`];
  const isTerminal = stderr.columns !== undefined;
  stderr.write(`${label} ...${isTerminal ? '' : '\n'}`);
  for (let shown = 0; job.state === 'running'; ) {
    job = await ask('E_UNREACHABLE', (client) => client.get(path, jobDocumentSchema));
    const percent = job.state === 'running' ? job.percent : null;
    if (isTerminal) stderr.write(`\r${label} ... ${percent === null ? '' : `${percent} %`}     `);
    else if (percent !== null && percent >= shown + 10) stderr.write(`${label}: ${(shown = percent)} %\n`);
  }
  if (isTerminal) stderr.write('\n');
  if (job.state === 'done') return job;
  throw new AppError('E_ENGINE_OPERATION', `${lowered(activity)} failed: ${job.text}`);
}
