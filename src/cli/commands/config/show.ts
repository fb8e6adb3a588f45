// `ts config show` and `ts config history`.

import { Document, isScalar, visit } from 'yaml';
import type { ConfigDocument } from '../../../api/config.js';
import { differenceText } from '../../../config/cluster/changes.js';
import type { ClusterDocument } from '../../../config/file/document.js';
import { earlierDocuments } from '../../../config/cluster/revision.js';
import { AppError, EXIT } from '../../../platform/errors.js';
import { printable, printableLines } from '../../../platform/values/printable.js';
import { localTime } from '../../../platform/values/times.js';
import { fetchConfig } from '../../client/cluster-config.js';
import { withMonitor, type ShowOptions } from '../../client/session.js';
import type { Io } from '../../terminal/io.js';
import { renderJson } from '../../terminal/json-output.js';

/** Standard output is a valid input for `ts config apply`. */
export async function showConfig(
  io: Io,
  options: ShowOptions & { readonly revision: string | undefined },
): Promise<number> {
  const current = await withMonitor(io, options, fetchConfig);
  const { history: _history, ...shown } =
    options.revision === undefined
      ? current
      : { ...current, revision: Number(options.revision), configuration: documentAt(current, options.revision) };
  io.stdout.write(options.json === true ? renderJson(shown) : printableLines(configText(shown)));
  if (!current.has_quorum)
    io.stderr.write(`warning: ${current.monitor} has no quorum, so a later revision may exist\n`);
  return EXIT.ok;
}

export function configText({
  revision,
  configuration,
}: {
  readonly revision: number;
  readonly configuration: object;
}): string {
  const document = new Document(configuration, { aliasDuplicateObjects: false });
  visit(document, { Seq: (_key, list) => void (list.flow = list.items.every(isScalar)) });
  const title =
    revision === 0
      ? "The cluster has not formed yet: these are the settings of this monitor's file."
      : `Revision ${revision} of the cluster configuration.`;
  return `# ${title}\n${document.toString({ flowCollectionPadding: false, lineWidth: 120 })}`;
}

/** Throws AppError E_USAGE if the history does not reach that revision. */
export function documentAt(
  { revision, configuration: { hosts: _hosts, ...document }, history }: ConfigDocument,
  wanted: string,
): ClusterDocument {
  const documents = earlierDocuments({ number: revision, document, history });
  const found = /^\d+$/.test(wanted) ? documents.get(Number(wanted)) : undefined;
  if (found !== undefined) return found;
  throw new AppError('E_USAGE', `there is no revision "${wanted}"`, {
    hint: `The history has revisions ${Math.min(...documents.keys())} to ${revision}; see ts config history.`,
  });
}

export async function showHistory(io: Io, options: ShowOptions): Promise<number> {
  const { revision, history } = await withMonitor(io, options, fetchConfig);
  const lines = history.flatMap((entry) => [
    `Revision ${entry.revision}  ${localTime(new Date(entry.at))}  ${entry.by}${entry.reason === '' ? '' : `: ${entry.reason}`}`,
    ...entry.changes.map((change) => `  ${differenceText(change)}`),
  ]);
  const text = lines.map(printable).join('\n') || 'The cluster has not stored a configuration yet.';
  io.stdout.write(options.json === true ? renderJson({ revision, history }) : `${text}\n`);
  return EXIT.ok;
}
