// Regenerates the parts of docs/reference/http.md between `<!-- generated: NAME -->` and `<!-- end -->`. NAME is `routes`,
// `query`, `bodies`, `probes`, or a key of DOCUMENTS.

import { backupsDocumentSchema } from '../../../../src/api/backups.js';
import { doneDocumentSchema, nonceDocumentSchema } from '../../../../src/api/change.js';
import { checkDocumentSchema } from '../../../../src/api/check.js';
import { configChangeDocumentSchema, configDocumentSchema } from '../../../../src/api/config.js';
import { diagnosisDocumentSchema } from '../../../../src/api/diagnosis.js';
import { errorDocumentSchema } from '../../../../src/api/error.js';
import { eventDocumentSchema } from '../../../../src/api/event.js';
import { factDocumentSchema } from '../../../../src/api/fact.js';
import { groupDocumentSchema, groupsDocumentSchema, monitorDocumentSchema } from '../../../../src/api/group.js';
import { eventsDocumentSchema, historyDocumentSchema, timelineEntrySchema } from '../../../../src/api/history.js';
import { hostDocumentSchema } from '../../../../src/api/host.js';
import { jobDocumentSchema } from '../../../../src/api/job.js';
import { lagDocumentSchema } from '../../../../src/api/live.js';
import { membersDocumentSchema, offerDocumentSchema } from '../../../../src/api/join.js';
import { keysDocumentSchema } from '../../../../src/api/keys.js';
import { lostDocumentSchema } from '../../../../src/api/lost.js';
import { notificationsDocumentSchema, notificationTestDocumentSchema } from '../../../../src/api/notifications.js';
import { groupOverviewSchema } from '../../../../src/api/overview.js';
import {
  operationDocumentSchema,
  operationsDocumentSchema,
  submissionDocumentSchema,
} from '../../../../src/api/operation.js';
import { healthDocumentSchema, probeDocumentSchema } from '../../../../src/api/probe.js';
import { serverDocumentSchema } from '../../../../src/api/server.js';
import { statusDocumentSchema } from '../../../../src/api/status.js';
import { upgradeDocumentSchema } from '../../../../src/api/upgrade.js';
import { virtualAddressesDocumentSchema } from '../../../../src/api/virtual-addresses.js';
import { whyDocumentSchema } from '../../../../src/api/why.js';
import { manifestSchema } from '../../../../src/host/lost-and-found/manifest.js';
import { PROBES } from '../../../../src/ports/http/probes.js';
import type { Route } from '../../../../src/ports/http/route.js';
import { ROUTES } from '../../../../src/ports/http/routes.js';
import { headingIds } from '../../../kit/source/markdown.js';
import { readSources } from '../../../kit/source/source-tree.js';
import { FieldComments, fieldTable, markdownTable, type FieldTableOptions, type Schema } from './field-table.js';

const DOCUMENTS: Readonly<Record<string, Schema>> = {
  status: statusDocumentSchema,
  overview: groupOverviewSchema,
  group: groupDocumentSchema,
  server: serverDocumentSchema,
  monitor: monitorDocumentSchema,
  groups: groupsDocumentSchema,
  fact: factDocumentSchema,
  history: historyDocumentSchema,
  'timeline entry': timelineEntrySchema,
  events: eventsDocumentSchema,
  event: eventDocumentSchema,
  forecast: whyDocumentSchema,
  host: hostDocumentSchema,
  operation: operationDocumentSchema,
  operations: operationsDocumentSchema,
  submission: submissionDocumentSchema,
  configuration: configDocumentSchema,
  'configuration change': configChangeDocumentSchema,
  keys: keysDocumentSchema,
  members: membersDocumentSchema,
  offer: offerDocumentSchema,
  upgrade: upgradeDocumentSchema,
  backups: backupsDocumentSchema,
  job: jobDocumentSchema,
  lost: lostDocumentSchema,
  manifest: manifestSchema,
  addresses: virtualAddressesDocumentSchema,
  notifications: notificationsDocumentSchema,
  tests: notificationTestDocumentSchema,
  check: checkDocumentSchema,
  diagnosis: diagnosisDocumentSchema,
  lag: lagDocumentSchema,
  result: doneDocumentSchema,
  nonce: nonceDocumentSchema,
  health: healthDocumentSchema,
  probe: probeDocumentSchema,
  error: errorDocumentSchema,
};

const SOURCE_FOLDERS = ['src/api', 'src/config', 'src/ports/http', 'src/host/lost-and-found'];
const BLOCK = /^(<!-- generated: (.+) -->\n)[^]*?^(?=<!-- end -->)/gm;

/** Throws if a field has no description, or if a document or a route's response has no section on the page. */
export function regeneratePage(page: string): string {
  const options: FieldTableOptions = {
    comments: new FieldComments(SOURCE_FOLDERS.flatMap(readSources)),
    links: new Map(Object.entries(DOCUMENTS).map(([name, schema]) => [schema, linkTo(name, page)])),
    looseObjectLink: linkTo('fact', page),
  };
  return page.replace(BLOCK, (_block, marker: string, name: string) => `${marker}\n${render(name, options)}\n`);
}

/** Links to the section that contains the block. */
function linkTo(name: string, page: string): string {
  const index = page.indexOf(`<!-- generated: ${name} -->`);
  if (index < 0) throw new Error(`the page has no block for the document "${name}"`);
  return `[${name}](#${headingIds(page.slice(0, index)).at(-1)})`;
}

function render(name: string, options: FieldTableOptions): string {
  if (name === 'routes') return routeTable(options);
  if (name === 'query') return queryTable();
  if (name === 'bodies') return bodySections(options);
  if (name === 'probes') return probeTable();
  const schema = DOCUMENTS[name];
  if (schema === undefined) throw new Error(`unknown block "${name}"`);
  return fieldTable(schema, options);
}

function routeTable({ links }: FieldTableOptions): string {
  const rows = ROUTES.map(({ method, path, permission, summary, response }) => {
    const link = response === undefined ? '' : links.get(response);
    if (link === undefined) throw new Error(`the response of ${method} ${path} is missing from DOCUMENTS`);
    return [method, `\`${path}\``, permission, link, summary];
  });
  return markdownTable(['method', 'path', 'permission', 'response', 'description'], rows);
}

function queryTable(): string {
  const rows = distinct(ROUTES.map(({ query }) => query)).flatMap((query) => {
    const routes = routeList(ROUTES.filter((route) => route.query === query));
    return Object.entries(query).map(([name, description]) => [routes, `\`${name}\``, description]);
  });
  return markdownTable(['route', 'parameter', 'description'], rows);
}

function bodySections(options: FieldTableOptions): string {
  const sections = distinct(ROUTES.map(({ body }) => body)).map((body) => {
    const routes = routeList(ROUTES.filter((route) => route.body === body));
    if (body.example === '{}') return `${routes} take an empty object, \`{}\`.\n`;
    return `${routes}, for example \`${body.example}\`:\n\n${fieldTable(body.schema, options)}`;
  });
  return sections.join('\n');
}

function probeTable(): string {
  const rows = PROBES.map(({ path, summary }) => ['GET', `\`${path}\``, summary]);
  return markdownTable(['method', 'path', 'returns 200 if the local server'], rows);
}

function routeList(routes: readonly Route[]): string {
  return routes.map(({ method, path }) => `\`${method} ${path.replace('/api/v1/groups/:name', '...')}\``).join(', ');
}

function distinct<T>(values: readonly (T | undefined)[]): T[] {
  return [...new Set(values.filter((value) => value !== undefined))];
}
