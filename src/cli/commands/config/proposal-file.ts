// Reads a file that describes the cluster configuration: a whole quorate.yaml, or the output of `ts config show`.

import { readFileSync } from 'node:fs';
import { sharedPartOf } from '../../../config/file/document.js';
import { isMapping, type Mapping } from '../../../config/file/path.js';
import { describeIssue, fromSchema } from '../../../config/file/problem.js';
import { configSchema } from '../../../config/file/schema.js';
import { parseSource, type Problem, type Source } from '../../../config/file/source.js';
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
  if (!('monitor' in data)) return data;
  requireKnownKeys(file, source);
  return { ...sharedPartOf(data) };
}

const UNCHANGED = 'Nothing was changed.';

function readText(file: string): string {
  try {
    return readFileSync(file === '-' ? 0 : file, 'utf8');
  } catch (cause) {
    throw new AppError('E_CONFIG_FILE', `cannot read ${file}: ${errorMessage(cause)}`, { cause, hint: UNCHANGED });
  }
}

/** A misspelled key would otherwise pass for one of the host's own. The monitors validate the values. */
function requireKnownKeys(file: string, source: Source): void {
  const issues = configSchema.safeParse(source.data).error?.issues ?? [];
  const unknown = issues.filter(({ code }) => code === 'unrecognized_keys');
  refuse(
    file,
    unknown.flatMap((issue) => fromSchema(issue, source)).map((issue) => describeIssue(issue, source)),
  );
}

function refuse(file: string, problems: readonly Problem[]): void {
  if (problems.length === 0) return;
  const lines = problems.map(({ line, column, text }) => `${file}:${line}:${column}  ${text}`);
  throw new AppError('E_CONFIG', lines.join('\n'), { hint: UNCHANGED });
}
