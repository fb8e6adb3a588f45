// Reads a file that describes the cluster configuration: a whole quorate.yaml, or the output of `ts config show`.

import { readFileSync } from 'node:fs';
import { sharedPartOf } from '../../../config/cluster/document.js';
import { isMapping, mappingAt, type Mapping } from '../../../config/file/path.js';
import { describeIssue, fromSchema } from '../../../config/file/problem.js';
import { configSchema } from '../../../config/file/schema.js';
import { parseSource, type Problem, type Source } from '../../../config/file/source.js';
import { joinAddress } from '../../../platform/endpoint/host-port.js';
import { AppError, errorMessage } from '../../../platform/errors.js';

/**
 * Of a quorate.yaml, only the shared part is returned. The files that it refers to are not read.
 * @throws AppError E_CONFIG_FILE, E_CONFIG
 */
export function readProposalFile(file: string): Mapping {
  const source = parseSource(readText(file));
  refuse(file, source.problems);
  const { data } = source;
  if (!isMapping(data)) throw new AppError('E_CONFIG', `${file} is empty or not a mapping`, { hint: UNCHANGED });
  return 'monitor' in data ? { ...hostsIn(file, source), ...sharedPartOf(data) } : data;
}

const UNCHANGED = 'Nothing was changed.';

function readText(file: string): string {
  try {
    return readFileSync(file === '-' ? 0 : file, 'utf8');
  } catch (cause) {
    throw new AppError('E_CONFIG_FILE', `cannot read ${file}: ${errorMessage(cause)}`, { cause, hint: UNCHANGED });
  }
}

/** Also validates the file, because a misspelled key would otherwise pass for one of the host's own. */
function hostsIn(file: string, source: Source): { readonly hosts?: readonly string[] } {
  const given = mappingAt(source.data, ['monitor']);
  // A file that all hosts share has no address, and lists every host among the peers.
  const hasAddress = given['address'] !== undefined;
  const { data, error } = configSchema.safeParse({
    ...mappingAt(source.data, []),
    monitor: { address: '127.0.0.1', ...given },
  });
  refuse(
    file,
    (error?.issues ?? []).flatMap((issue) => fromSchema(issue, source)).map((issue) => describeIssue(issue, source)),
  );
  if (data === undefined || data.monitor.peers.length === 0) return {};
  const { address, peers, resp_port: usualPort } = data.monitor;
  const all = [...(hasAddress ? [{ host: address, port: null }] : []), ...peers];
  return { hosts: [...new Set(all.map(({ host, port }) => joinAddress(host, port ?? usualPort)))] };
}

function refuse(file: string, problems: readonly Problem[]): void {
  if (problems.length === 0) return;
  const lines = problems.map(({ line, column, text }) => `${file}:${line}:${column}  ${text}`);
  throw new AppError('E_CONFIG', lines.join('\n'), { hint: UNCHANGED });
}
