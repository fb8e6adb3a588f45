import type { GroupSnapshot, ServerSnapshot } from '../../../sentinel/index.js';
import { compareAddresses } from '../../platform/endpoint/address-order.js';
import { evidenceDocument, type EvidenceDocument } from './evidence.js';
import { factDocument, type FactDocument } from './fact.js';
import { splitAddress } from '../../platform/endpoint/host-port.js';
import { labelFor, statusText, type Labels } from '../../texts/status-text.js';
import { toSeconds } from '../../platform/values/times.js';

/** One server of a group; the fields down to `last_changed_seconds` make its row in the table. */
export interface ServerDocument {
  readonly server: string;
  readonly role: 'master' | 'replica' | null;
  /** The word for the role, where the group has its own. */
  readonly role_label?: string | undefined;
  readonly master: string | null;
  /** On the master: every other server, in the configured order. Empty on the others. */
  readonly replicas: readonly string[];
  readonly status: FactDocument;
  readonly is_ok: boolean;
  /** Age of the group's last change of master or order: the same for all its servers, unless all of them work. */
  readonly last_changed_seconds: number | null;
  readonly host: string;
  readonly port: number;
  readonly local_monitor: string | null;
  readonly priority: number | null;
  readonly position: { readonly lineage: string; readonly offset: number } | null;
  readonly lag_bytes: number | null;
  /** State of a replica's link to its master; null on a master. */
  readonly link: 'up' | 'down' | null;
  readonly epoch: number;
  readonly is_odown: boolean;
  readonly instance: string | null;
  /** What else its engine reports; absent where that is nothing. */
  readonly details?: Readonly<Record<string, string | number>> | undefined;
  /** Time since the server last answered the monitor that is asked. */
  readonly answered_seconds: number | null;
  readonly evidence: readonly EvidenceDocument[];
}

/** What the document of a server is made of; `shown` names servers as people know them. */
export interface ServerDocumentSource {
  readonly server: ServerSnapshot;
  readonly snapshot: GroupSnapshot;
  readonly shown: (server: string) => string;
  readonly lastChangedSeconds: number | null;
  readonly labels?: Labels | undefined;
}

/** Makes the public document of one server; pure. */
export function serverDocument(source: ServerDocumentSource): ServerDocument {
  const { server, snapshot, shown, lastChangedSeconds, labels = {} } = source;
  const isActive = snapshot.workers?.isActiveActive === true;
  const roleLabel = server.role === null ? undefined : (labels[server.role] ?? (isActive ? 'active' : undefined));
  return {
    server: shown(server.server),
    role: server.role,
    ...(roleLabel === undefined ? {} : { role_label: roleLabel }),
    master: snapshot.master === null ? null : shown(snapshot.master),
    replicas: server.role === 'master' && !isActive ? replicasOf(server, snapshot).map(shown) : [],
    status: statusDocument(server, labels),
    is_ok: server.status.kind === 'ok',
    last_changed_seconds: lastChangedSeconds,
    ...splitAddress(server.server),
    local_monitor: server.localMonitor,
    priority: server.priority,
    position: server.position && { lineage: server.position.lineage, offset: server.position.offset },
    lag_bytes: server.lagBytes,
    link: linkOf(server),
    epoch: snapshot.epoch,
    is_odown: server.isOdown,
    instance: server.instance,
    ...(server.details === undefined ? {} : { details: server.details }),
    answered_seconds: toSeconds(server.answeredAgoMs),
    evidence: server.views.toSorted((a, b) => compareAddresses(a.monitor, b.monitor)).map(evidenceDocument),
  };
}

function statusDocument({ status }: ServerSnapshot, labels: Labels): FactDocument {
  const label = labelFor(status);
  const word = label === null ? undefined : labels[label];
  return word === undefined ? factDocument(status, statusText(status)) : { ...factDocument(status, word), label };
}

function replicasOf(master: ServerSnapshot, { order }: GroupSnapshot): string[] {
  return order.filter((server) => server !== master.server);
}

function linkOf({ role, isLinked }: ServerSnapshot): 'up' | 'down' | null {
  if (role !== 'replica') return null;
  return isLinked ? 'up' : 'down';
}
