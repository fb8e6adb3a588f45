// `ts operation list`, `show` and `cancel`.

import {
  hasEnded,
  operationDocumentSchema,
  operationsDocumentSchema,
  type OperationDocument,
} from '../../../api/operation.js';
import { AppError, EXIT } from '../../../platform/errors.js';
import { printable, printableLines } from '../../../platform/values/printable.js';
import { localTime } from '../../../platform/values/times.js';
import { withMonitor, type ShowOptions } from '../../client/session.js';
import { renderTextTable } from '../../tables/text-table.js';
import type { Io } from '../../terminal/io.js';
import { renderJson } from '../../terminal/json-output.js';
import { awaitEnd, follow, Output, sentenceOf, type OperationOptions } from './follow.js';

export function fetchOperations(io: Io, options: ShowOptions) {
  return withMonitor(io, options, (client) => client.get('/api/v1/operations', operationsDocumentSchema));
}

export async function listOperations(io: Io, options: ShowOptions): Promise<number> {
  const list = await fetchOperations(io, options);
  const rows = list.operations.map(({ id, title, owner, submitted_at, state, step, steps }) =>
    [`${id}`, title, owner, localTime(new Date(submitted_at)), state, `${step}/${steps}`].map(printable),
  );
  const table = renderTextTable(['ID', 'Operation', 'Owner', 'Submitted At', 'State', 'Step'], rows);
  io.stdout.write(options.json === true ? renderJson(list) : rows.length === 0 ? 'There are no operations.\n' : table);
  if (!list.has_quorum) io.stderr.write('warning: this monitor has no quorum, so the list may be out of date\n');
  return list.has_quorum ? EXIT.ok : EXIT.degraded;
}

export async function showOperation(
  io: Io,
  options: ShowOptions & { readonly follow: boolean | undefined },
  id?: string,
) {
  const operation = await selectOperation(io, options, id);
  if (options.follow === true) return follow(new Output(io, options), operation);
  const { log, error, remains, command } = operation;
  const resume = command && 'If its ts rolling has exited, repeat that command with --resume.';
  const lines = [
    sentenceOf(io, operation),
    ...log.map(({ text }) => `  ${text}`),
    error?.message,
    error?.hint,
    remains,
    resume,
  ];
  io.stdout.write(
    options.json === true ? renderJson(operation) : `${printableLines(lines.filter(Boolean).join('\n'))}\n`,
  );
  return error === null ? EXIT.ok : EXIT.degraded;
}

/** Waits for the end of the operation, and says what stays changed. */
export async function cancelOperation(io: Io, options: OperationOptions, id: string): Promise<number> {
  const [output, before] = [new Output(io, options), await selectOperation(io, options, id)];
  if (hasEnded(before)) return output.finish(`Nothing to change. ${sentenceOf(io, before)}`, before);
  const change = { body: { force: options.force, dry_run: options.dryRun }, read: operationDocumentSchema };
  const cancelled = await withMonitor(io, options, (client) =>
    client.change('POST', `/api/v1/operations/${before.id}/cancel`, change),
  );
  if (options.dryRun === true)
    return output.finish(`${sentenceOf(io, before)} After a cancellation: ${cancelled.remains}`, before);
  const last = await awaitEnd(output, cancelled);
  if (hasEnded(last)) return output.finish(`${sentenceOf(io, last)} ${last.remains ?? ''}`.trim(), last);
  throw new AppError('E_TIMEOUT', sentenceOf(io, last), {
    hint: `The monitors keep trying. To give up: ts operation cancel ${last.id} --force`,
  });
}

/** Without an ID: the one that is in progress, or else the latest. */
async function selectOperation(io: Io, options: ShowOptions, id: string | undefined): Promise<OperationDocument> {
  const { operations } = await fetchOperations(io, options);
  const active = operations.findLast(({ state }) => state === 'running' || state === 'undoing');
  const found = id === undefined ? (active ?? operations.at(-1)) : operations.find((each) => `${each.id}` === id);
  if (found !== undefined) return found;
  throw new AppError('E_USAGE', id === undefined ? 'there are no operations' : `there is no operation ${id}`, {
    hint: 'See ts operation list.',
  });
}
