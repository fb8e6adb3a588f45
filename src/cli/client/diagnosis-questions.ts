import type { CheckDocument, LinkDocument, ReachDocument } from '../../api/diagnosis/check-document.js';
import type { DiagnosisDocument } from '../../api/diagnosis/diagnosis.js';
import type { FindingDocument } from '../../api/diagnosis/host-findings.js';
import type { MonitorClient } from './monitor-client.js';
import { groupPath } from './questions.js';
import { fields, flag, list, nullable, number, openFields, text } from './shape.js';

const checkAnswer = fields<CheckDocument>({
  group: text,
  monitor: text,
  version: text,
  asked_at: text,
  answered_at: text,
  has_secret: flag,
  links: list(
    fields<LinkDocument>({
      monitor: text,
      is_caller: flag,
      linked_seconds: nullable(number),
      problem: nullable(text),
      hint: nullable(text),
    }),
  ),
  servers: list(fields<ReachDocument>({ server: text, problem: nullable(text), hint: nullable(text) })),
  settings: openFields({}),
  findings: nullable(list(fields<FindingDocument>({ text, hint: text, is_obstacle: flag }))),
});

const diagnosisAnswer = fields<DiagnosisDocument>({
  monitor: text,
  version: text,
  started_at: text,
  configuration: openFields({}),
  log: list(text),
});

/** Longer than a monitor waits for its host, in ms. */
const CHECK_TIMEOUT_MS = 10_000;

/** What the monitor finds out about itself, its host and its ways to the others. */
export function askCheck(client: MonitorClient, group: string): Promise<CheckDocument> {
  return client.get(`${groupPath(group)}/check`, checkAnswer, { timeoutMs: CHECK_TIMEOUT_MS });
}

/** The configuration of the monitor without secrets, and the end of its log. Only for those who may make changes. */
export function askDiagnosis(client: MonitorClient): Promise<DiagnosisDocument> {
  return client.get('/api/v1/diagnosis', diagnosisAnswer, { isSigned: true });
}
