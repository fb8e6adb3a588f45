// Parses, validates and resolves the text of quorate.yaml. The caller provides file access.

import { dirname, resolve } from 'node:path';
import { AppError, errorMessage } from '../platform/errors.js';
import { keyringFile } from '../store/keyring.js';
import type { MonitorConfig } from './config.js';
import { certificateFindings } from './checks/certificate-checks.js';
import { crossIssues } from './checks/cross-checks.js';
import { isLocalAddressUnknown, withLocalAddress } from './checks/monitor-address.js';
import { describeIssue, fromSchema, type Issue } from './file/problem.js';
import { MEMBERS_FILE_KEY, membersFileOf, withMembersFile } from './file/members-file.js';
import { withCurrentAuthorities, withRotations } from './file/live-files.js';
import { mappingAt, pathText, valueAt, type Mapping } from './file/path.js';
import { configSchema } from './file/schema.js';
import { resolveConfig, type ExternalValues } from './resolve.js';
import { readReferencedFiles, type ReferencedFile } from './file/referenced-files.js';
import { parseSource, type Problem, type Source } from './file/source.js';

export interface HostContext {
  readonly hostName: string;
  /** Default: the system clock. */
  readonly nowUnixMs?: () => number;
  /** Whether a name or an IP address means this host. Default: none does. */
  readonly isOwnAddress?: (host: string) => boolean;
  /** Resolves relative paths; throws if the file is unreadable. */
  readReferencedFile(path: string): ReferencedFile;
}

/** A valid quorate.yaml. */
export interface HostFile {
  readonly path: string;
  /** As parsed, with `monitor.address` and the keys of the members file filled in. */
  readonly data: Mapping;
  /** Only what the file itself says. */
  readonly written: Mapping;
  readonly external: ExternalValues;
  /** What the file alone describes, without the cluster configuration. */
  readonly config: MonitorConfig;
  /** Throws if the keyring is missing or unreadable. */
  readonly readKeyring: () => string;
}

/** Throws like `loadHostFile`. */
export function loadConfig(text: string, file: string, context: HostContext): MonitorConfig {
  return loadHostFile(text, file, context).config;
}

/**
 * @throws AppError E_CONFIG, with one line per problem: `FILE:LINE:COLUMN key: problem; hint`. Its cause is the first
 * error from reading a referenced file.
 */
export function loadHostFile(text: string, file: string, context: HostContext): HostFile {
  if (/^[ \t]*sentinel[ \t]+monitor[ \t]/im.test(text)) throw sentinelConfError(file);
  const own = parseSource(text);
  if (own.problems.length > 0) throw configError(file, own.problems);
  if (own.data === null || own.data === undefined) throw configError(file, [EMPTY]);
  const source = withMembers(own, file, context);
  const data = withLocalAddress(source.data, context.isOwnAddress ?? (() => false));
  const parsed = configSchema.safeParse(data);
  const referenced = readReferencedFiles(data, (path) => context.readReferencedFile(path));
  const certificate = certificateFindings(data, referenced.texts, context.nowUnixMs?.() ?? Date.now());
  const issues = [
    ...(parsed.success ? [] : parsed.error.issues.flatMap((found) => fromSchema(found, source))),
    ...crossIssues(data, { isGrowing: valueAt(data, ['monitor', 'admission']) !== undefined }),
    ...referenced.issues,
    ...certificate.issues,
  ];
  if (isLocalAddressUnknown(data) && issues.every(({ path }) => pathText(path) === 'monitor.address'))
    throw localAddressError(file);
  if (!parsed.success || issues.length > 0) throw configError(file, inOrder(issues, source), referenced.fault);
  const warnings = [...referenced.warnings, ...certificate.warnings];
  const external = { hostName: context.hostName, texts: referenced.texts, warnings };
  const config = resolveConfig(parsed.data, external);
  const readKeyring = () => context.readReferencedFile(keyringFile(config)).text;
  const live = (path: string) => ({
    path: resolve(dirname(file), path),
    read: () => context.readReferencedFile(path).text,
  });
  const groups = config.groups.map((group, index) => {
    const entry = parsed.data.groups[index];
    const [passwordFile, caFile] = [entry?.auth?.password_file, entry?.tls?.managed === true && entry.tls.ca_file];
    const { name, auth, tls } = group;
    return {
      ...group,
      ...(auth &&
        passwordFile && { auth: withRotations(auth, { group: name, file: live(passwordFile), readKeyring }) }),
      ...(tls && caFile && { tls: withCurrentAuthorities(tls, live(caFile)) }),
    };
  });
  return {
    path: file,
    data: mappingAt(data, []),
    written: mappingAt(own.data, []),
    external,
    config: { ...config, groups },
    readKeyring,
  };
}

function withMembers(source: Source, file: string, context: HostContext): Source {
  const path = membersFileOf({ path: file, data: source.data });
  if (path === null) return source;
  let members: Source;
  try {
    members = parseSource(context.readReferencedFile(path).text);
  } catch (cause) {
    const hint = 'copy it from another host, without its line "admission"';
    const issue = { path: MEMBERS_FILE_KEY, problem: `cannot be read: ${errorMessage(cause)}`, hint };
    throw configError(file, [describeIssue(issue, source)], cause);
  }
  if (members.problems.length > 0) throw configError(path, members.problems);
  return { ...source, data: withMembersFile(mappingAt(source.data, []), members.data) };
}

function sentinelConfError(file: string): AppError {
  return new AppError('E_CONFIG', `${file} is a Redis Sentinel configuration, not a quorate.yaml`, {
    hint: `To replace that Sentinel, run: ts setup --from ${file}. To see the file converted: ts print config ${file}`,
  });
}

/** Not E_CONFIG: the network may come up later, so the service manager should retry. */
function localAddressError(file: string): AppError {
  const hint =
    'Check that the network is up. If this host has several of these addresses, or is listed by a name that is not its hostname, set monitor.address explicitly.';
  return new AppError('E_LISTEN', `${file}: cannot determine which address in monitor.peers is local`, {
    hint,
  });
}

const EMPTY: Problem = { line: 1, column: 1, text: 'is empty; the keys monitor and groups are required' };

function inOrder(issues: readonly Issue[], source: Source): Problem[] {
  const problems = issues.map((issue) => describeIssue(issue, source));
  return problems.sort((a, b) => a.line - b.line || a.column - b.column);
}

export const NOT_STARTED_HINT = 'Nothing was started. Fix the file and try again.';

function configError(file: string, problems: readonly Problem[], cause: unknown = null): AppError {
  const lines = problems.map(({ line, column, text }) => `${file}:${line}:${column}  ${text}`);
  return new AppError('E_CONFIG', lines.join('\n'), {
    hint: NOT_STARTED_HINT,
    cause,
  });
}
