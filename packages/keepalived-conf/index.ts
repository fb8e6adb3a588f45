// The public API of keepalived-conf: parse, validate, edit and generate keepalived.conf.

export { setField, type Edit } from './model/edit.js';
export { UnwritableValue, printModel } from './model/print.js';
export { getField, readBlock, readModel } from './model/read.js';
export { HOLD, PlanError, RELEASE } from './plan/plan.js';
export type { AddressPlan, FilePlan, MailPlan, PlannedHost } from './plan/plan.js';
export { renderFiles, type RenderedFile } from './plan/render.js';
export type { BlockModel, FieldsOf, Kind, ModelOf } from './schema/blocks.js';
export { familyOf } from './schema/compound-fields.js';
export type {
  AddressLine,
  Command,
  InitFile,
  MailServer,
  PeerLine,
  Tracked,
  Weight,
} from './schema/compound-fields.js';
export type { Reader, Source } from './syntax/lexer.js';
export { parse, type ParseOptions } from './syntax/parse.js';
export { formatProblem, type Position, type Problem } from './syntax/problem.js';
export { findBlocks, print, printNode } from './syntax/tree.js';
export type { Block, Document, Node, Statement, Trivia, Verbatim } from './syntax/tree.js';
export { splitCommand, type Word } from './syntax/words.js';
export { validate } from './validate/validate.js';
