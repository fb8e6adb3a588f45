// Validates a parsed file: checks its keywords and values against the schemas, then applies the rules.

import { BLOCKS, STATIC_ADDRESSES, isKind, type BlockKind, type FieldsOf, type Kind } from '../schema/blocks.js';
import {
  checkFile,
  checkInstance,
  checkGlobals,
  checkScript,
  checkTrackFile,
  checkTrackProcess,
  type Checked,
  type CheckedPart,
} from './rules.js';
import { TOP_KEYWORDS } from '../schema/keywords.js';
import { INCLUDE_KEYWORDS } from '../syntax/parse.js';
import { nearest } from './nearest.js';
import type { Problem, Report } from '../syntax/problem.js';
import { nameOf, readFields, readList } from '../model/read.js';
import { entriesOf, hasUnparsedText, type Block, type Document, type Entry } from '../syntax/tree.js';

/**
 * Finds what keepalived would reject in the fields that the schema covers, in source order. An unknown keyword is only
 * a warning, because a newer keepalived may support it.
 */
export function validate(document: Document): Problem[] {
  const problems: Problem[] = [...document.problems];
  const report: Report = (problem) => problems.push(problem);
  const blocks = [...entriesOf(document.nodes)].flatMap((entry) => checkEntry(entry, report));
  const version = globalVersion(blocks);
  for (const block of blocks) checkFields(block, version);
  checkFile({ blocks, hasUnparsedText: hasUnparsedText(document.nodes), report });
  return problems.toSorted(byPosition);
}

function byPosition({ at: a }: Problem, { at: b }: Problem): number {
  return a.file === b.file ? a.line - b.line || a.column - b.column : 0;
}

function checkEntry(entry: Entry, report: Report): Checked[] {
  const { keyword, node } = entry;
  if (INCLUDE_KEYWORDS.includes(keyword)) reportBareInclude(entry, report);
  else if (isKind(keyword)) return node.kind === 'block' ? checkBlock(node, keyword, report) : noBraces(entry, report);
  else if (keyword === 'static_ipaddress') {
    if (node.kind === 'block') readList(STATIC_ADDRESSES, node, report);
    else noBraces(entry, report);
  } else if (!TOP_KEYWORDS.includes(keyword)) {
    reportUnknown(entry, [...Object.keys(BLOCKS), 'static_ipaddress', ...TOP_KEYWORDS, ...INCLUDE_KEYWORDS], report);
  }
  return [];
}

/** An `include` must have exactly one file name. */
function reportBareInclude({ keyword, words, node }: Entry, report: Report): void {
  if (words.length === 1) return;
  const severity = words.length === 0 ? 'error' : 'warning';
  report({ severity, at: node.at, what: `${keyword} has ${words.length} arguments`, hint: 'expected one file name' });
}

function noBraces({ keyword, node }: Entry, report: Report): Checked[] {
  const hint = 'put the brace on the same line or the next';
  report({ severity: 'error', at: node.at, what: `${keyword} has no '{'`, hint });
  return [];
}

function checkBlock(block: Block, kind: Kind, report: Report): Checked[] {
  const { fields: schema, otherKeywords, isNamed }: BlockKind = BLOCKS[kind];
  const known = [...Object.keys(schema), ...otherKeywords];
  const onOther = (entry: Entry): void => {
    if (INCLUDE_KEYWORDS.includes(entry.keyword)) reportBareInclude(entry, report);
    else if (!otherKeywords.includes(entry.keyword)) reportUnknown(entry, known, report);
  };
  const { values, positions } = readFields({ block, schema, report, onOther });
  const name = nameOf(block.header);
  const isAmbiguous = kind === 'vrrp_instance' && block.header.values.length > 2;
  if (isNamed && (name === null || isAmbiguous)) {
    const what = isAmbiguous ? `${kind} has a name of more than one word` : `${kind} has no name`;
    report({ severity: 'error', at: block.at, what, hint: `expected ${kind} NAME {` });
  }
  const part = { block, name, positions, hasUnparsedText: hasUnparsedText(block.children), report };
  return [checkedAs(kind, part, Object.fromEntries(values))];
}

/** The fields were read with the schema of this kind, so they have its types. */
function checkedAs(kind: Kind, part: CheckedPart & { readonly name: string | null }, fields: object): Checked {
  return { ...part, kind, fields: fields as FieldsOf<Kind> } as Checked;
}

/** The VRRP version of instances that do not set one. */
function globalVersion(blocks: readonly Checked[]): number {
  const versions = blocks.map((block) => (block.kind === 'global_defs' ? block.fields.vrrp_version : undefined));
  return versions.findLast((version) => version !== undefined) ?? 2;
}

function checkFields(checked: Checked, version: number): void {
  switch (checked.kind) {
    case 'global_defs':
      return checkGlobals(checked);
    case 'vrrp_script':
      return checkScript(checked);
    case 'vrrp_track_file':
    case 'track_file':
      return checkTrackFile(checked);
    case 'vrrp_track_process':
      return checkTrackProcess(checked);
    case 'vrrp_instance':
      return checkInstance(checked, version);
    case 'vrrp_sync_group':
      return undefined;
  }
}

function reportUnknown({ keyword, node }: Entry, known: readonly string[], report: Report): void {
  const candidate = nearest(keyword, known);
  const hint = candidate === null ? 'see keepalived.conf(5)' : `did you mean '${candidate}'?`;
  report({ severity: 'warning', at: node.at, what: `unknown keyword '${keyword}'`, hint });
}
