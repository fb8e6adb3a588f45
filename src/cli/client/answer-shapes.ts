import type { VirtualAddressDocument, VirtualAddressesDocument } from '../../api/documents/virtual-addresses.js';
import type { DoneDocument } from '../../api/documents/done.js';
import type { ErrorDocument } from '../../api/documents/error.js';
import type { EvidenceDocument } from '../../api/documents/evidence.js';
import type { AskedDocument, GroupDocument } from '../../api/documents/group.js';
import type { FactDocument } from '../../api/documents/fact.js';
import type { FormerDocument } from '../../api/documents/former.js';
import type { GroupStatus } from '../../api/documents/group-status.js';
import type { GroupsDocument, GroupSummary } from '../../api/documents/group-summary.js';
import type { BudgetDocument } from '../../api/documents/forecast/budget.js';
import type { HostForecast, ServerForecast, WhyDocument } from '../../api/documents/forecast/why.js';
import type { LeaseDocument } from '../../api/documents/lease.js';
import type { LostDocument } from '../../api/documents/lost.js';
import type { Manifest, ManifestPosition } from '../../host/lost-and-found/manifest.js';
import type { MonitorDocument } from '../../api/documents/monitor.js';
import type { NonceDocument } from '../../api/documents/nonce.js';
import type { ServerDocument } from '../../api/documents/server.js';
import type { EventDocument } from '../../api/documents/events/event.js';
import type {
  ChannelDocument,
  ChannelTest,
  NotificationsDocument,
  NotificationTestDocument,
} from '../../api/documents/events/notifications.js';
import type { EventsDocument, HistoryDocument, TimelineEntry } from '../../api/documents/events/timeline.js';
import { facts, fields, flag, list, nullable, number, oneOf, openFields, optional, text, type Read } from './shape.js';
import type { LostTable } from '../../engines/contract/diverged-writes.js';

const role = nullable(oneOf(['master', 'replica']));
const link = nullable(oneOf(['up', 'down']));
const state: Read<GroupStatus> = oneOf(['ok', 'degraded', 'no-writes', 'no-quorum', 'no-master']);

/** Its other fields depend on its kind. */
export const fact: Read<FactDocument> = openFields({ kind: text, text });

const evidence = fields<EvidenceDocument>({
  monitor: text,
  sees: text,
  detail: nullable(text),
  is_down: flag,
  role,
  follows: nullable(text),
  link,
  is_syncing: flag,
  answered_seconds: nullable(number),
});

const server = fields<ServerDocument>({
  server: text,
  role,
  role_label: optional(text),
  master: nullable(text),
  replicas: list(text),
  status: fact,
  is_ok: flag,
  last_changed_seconds: nullable(number),
  host: text,
  port: number,
  local_monitor: nullable(text),
  priority: nullable(number),
  position: nullable(fields<{ lineage: string; offset: number }>({ lineage: text, offset: number })),
  lag_bytes: nullable(number),
  link,
  epoch: number,
  is_odown: flag,
  instance: nullable(text),
  details: optional(facts),
  answered_seconds: nullable(number),
  evidence: list(evidence),
});

const monitor = fields<MonitorDocument>({
  monitor: text,
  is_live: flag,
  heard_seconds: nullable(number),
  promised_epoch: nullable(number),
  voted_for: nullable(text),
  muted: nullable(fact),
  protocol: oneOf(['quorate', 'sentinel']),
});

/** The answer to GET /api/v1/groups/:name. */
export const groupAnswer = fields<GroupDocument>({
  group: text,
  engine: text,
  state,
  phase: text,
  epoch: number,
  version: number,
  master: nullable(text),
  target: nullable(text),
  order: list(text),
  last_changed_at: nullable(text),
  last_changed_seconds: nullable(number),
  quorum: number,
  majority: number,
  has_quorum: flag,
  notes: list(fact),
  summary: optional(text),
  servers: list(server),
  monitors: list(monitor),
  next_voters: nullable(list(text)),
  former: list(fields<FormerDocument>({ monitor: nullable(text), server: nullable(text), removed_at: text })),
  lease: fields<LeaseDocument>({
    is_on: flag,
    local_monitor: nullable(text),
    held_ms: nullable(number),
    needed: number,
    promises: list(fields<LeaseDocument['promises'][number]>({ monitor: text, local_monitor: text, left_ms: number })),
  }),
  asked: fields<AskedDocument>({ monitor: text, leadership: text, leader: nullable(text) }),
});

/** The answer to GET /api/v1/groups. */
export const groupsAnswer = fields<GroupsDocument>({
  groups: list(
    fields<GroupSummary>({
      group: text,
      engine: text,
      state,
      master: nullable(text),
      epoch: number,
      last_changed_seconds: nullable(number),
      servers_ok: number,
      servers: number,
      monitors_live: number,
      monitors: number,
    }),
  ),
});

const position = nullable(
  fields<ManifestPosition>({
    lineage: text,
    offset: number,
    parent: nullable(fields<{ lineage: string; fork_offset: number }>({ lineage: text, fork_offset: number })),
  }),
);

/** The answer to GET /api/v1/groups/:name/lost. */
export const lostAnswer = fields<LostDocument>({
  group: text,
  monitor: text,
  lost: list(
    fields<Manifest>({
      format: (value, place) => (number(value, place), 1),
      id: text,
      group: text,
      server: text,
      kept_by: text,
      taken_at: text,
      expires_at: text,
      position,
      master: fields<Manifest['master']>({ server: text, position }),
      fork: nullable(fields<{ lineage: string; offset: number }>({ lineage: text, offset: number })),
      lost: fields<Manifest['lost']>({ bytes: nullable(number), writes: nullable(number), seconds: nullable(number) }),
      files: list(fields<Manifest['files'][number]>({ name: text, bytes: number, sha256: text })),
      remarks: list(text),
      tables: optional(
        list(fields<LostTable>({ database: text, table: text, rows: number, deleted: number, csv: text, sql: text })),
      ),
    }),
  ),
});

/** The answer to GET /api/v1/groups/:name/addresses. */
export const addressesAnswer = fields<VirtualAddressesDocument>({
  group: text,
  monitor: text,
  local_monitor: nullable(text),
  addresses: list(
    fields<VirtualAddressDocument>({
      address: text,
      interface: text,
      is_here: flag,
      held_seconds: nullable(number),
      kernel_seconds: nullable(number),
      seen_at: nullable(text),
      problem: nullable(text),
    }),
  ),
});

const timelineEntry = fields<TimelineEntry>({ id: text, at: text, event: text, text, details: list(text) });

/** The answer to GET /api/v1/groups/:name/history. */
export const historyAnswer = fields<HistoryDocument>({
  group: text,
  monitor: text,
  history: list(timelineEntry),
});

/** The answer to GET /api/v1/groups/:name/why. */
export const whyAnswer = fields<WhyDocument>({
  group: text,
  monitor: text,
  elected_by: oneOf(['monitors', 'servers']),
  history: list(timelineEntry),
  servers: list(openFields<ServerForecast>({ kind: text, text, server: text })),
  hosts: list(openFields<HostForecast>({ kind: text, text, host: text })),
  budget: list(
    fields<BudgetDocument>({
      part: oneOf(['notice', 'fence', 'vote', 'promote', 'address']),
      max_ms: nullable(number),
      last_ms: nullable(number),
    }),
  ),
});

/** The answer to GET /api/v1/groups/:name/events. */
export const eventsAnswer = fields<EventsDocument>({
  group: text,
  monitor: text,
  events: list(
    fields<EventDocument>({
      id: text,
      group: text,
      event: text,
      at: text,
      text,
      reported_by: text,
      epoch: number,
      version: number,
      master: nullable(text),
      data: openFields({}),
    }),
  ),
});

/** The answer to GET /api/v1/groups/:name/notifications. */
export const notificationsAnswer = fields<NotificationsDocument>({
  group: text,
  monitor: text,
  channels: list(
    fields<ChannelDocument>({
      channel: text,
      waiting: number,
      sender: nullable(text),
      last_sent_at: nullable(text),
      problem: nullable(text),
    }),
  ),
});

/** The answer to POST /api/v1/groups/:name/notifications/test. */
export const notificationTestAnswer = fields<NotificationTestDocument>({
  group: text,
  monitor: text,
  tests: list(fields<ChannelTest>({ channel: text, problem: nullable(text) })),
});

/** The answer to GET /api/v1/nonce. */
export const nonceAnswer = fields<Pick<NonceDocument, 'nonce'>>({ nonce: text });

/** The answer to a change that was carried out, or previewed. */
export const changeAnswer = fields<Pick<DoneDocument, 'text'>>({ text });

/** The answer to anything that failed. */
export const errorAnswer = fields<{ error: Record<keyof ErrorDocument['error'], string> }>({
  error: fields<Record<keyof ErrorDocument['error'], string>>({ code: text, message: text, hint: text }),
});
