import { readFileSync, writeFileSync } from 'node:fs';
import { expect } from 'chai';
import type { HostLoss, Preview, ServerOutlook } from '../../../../sentinel/index.js';
import { AppError, ERROR_CODES } from '../../../../src/platform/errors.js';
import { errorAnswer } from '../../../../src/api/error.js';
import { factDocument } from '../../../../src/api/fact.js';
import { groupSummary } from '../../../../src/api/group.js';
import { PROBES } from '../../../../src/ports/http/probes.js';
import { ROUTES } from '../../../../src/ports/http/routes.js';
import { EVERY_NOTE } from '../../../kit/monitor/every-note.js';
import { EVERY_STATUS } from '../../../kit/monitor/every-status.js';
import { regeneratePage } from './reference-page.js';
import { sampleGroup } from '../../../kit/monitor/sample-group.js';

const PAGE = new URL('../../../../docs/reference/http.md', import.meta.url);

if (process.env['UPDATE_DOCS'] === '1') writeFileSync(PAGE, regeneratePage(readFileSync(PAGE, 'utf8')));
const page = readFileSync(PAGE, 'utf8');
const document = sampleGroup();

type Kind = ServerOutlook['kind'] | HostLoss['kind'] | Exclude<Preview['kind'], 'answered'>;

/** The compiler rejects this list if a kind is missing. */
const FORECASTS: Readonly<Record<Kind, 1>> = {
  isMaster: 1,
  successor: 1,
  excluded: 1,
  masterStays: 1,
  masterReplaced: 1,
  noSuccessor: 1,
  paused: 1,
  masterNotStopped: 1,
  backoff: 1,
  quorumLost: 1,
  switchover: 1,
  promotion: 1,
  forcedPromotion: 1,
  reset: 1,
  newOrder: 1,
};

describe('docs/reference/http.md', () => {
  it('is up to date, and describes every field (npm run docs)', () => {
    expect(page).to.equal(regeneratePage(page));
  });

  it('shows only example bodies that are valid', () => {
    const invalid = ROUTES.filter(({ body }) => body?.schema.safeParse(JSON.parse(body.example)).success === false);
    expect(invalid).to.deep.equal([]);
  });

  it('lists every route, and no other', () => {
    const listed = [...page.matchAll(/^\| (GET|PUT|POST|DELETE) \| `([^`]+)` \|/gm)].map(([, method, path]) => ({
      method,
      path,
    }));
    expect(listed).to.deep.equal([
      ...ROUTES.map(({ method, path }) => ({ method, path })),
      ...PROBES.map(({ path }) => ({ method: 'GET', path })),
    ]);
  });

  it('shows a group with exactly the fields that it has', () => {
    const sample: unknown = JSON.parse(/```json\n([^]*?)```/.exec(page)?.[1] ?? '');
    expect(sample).to.have.all.keys(Object.keys(document));
    expect(sample).to.include({ last_changed_at: document.last_changed_at, last_changed_seconds: 50 });
  });

  it('lists every field of servers, evidence, monitors and summaries', () => {
    const [server] = document.servers;
    const parts = [
      ['', server],
      ['evidence[].', server?.evidence[0]],
      ['', document.monitors[0]],
      ['groups[].', groupSummary(document)],
    ] as const;
    for (const [prefix, part] of parts)
      for (const field of Object.keys(part ?? {})) expect(page).to.include(`| \`${prefix}${field}\` |`);
  });

  it('lists every kind of a status', () => {
    for (const status of EVERY_STATUS) expect(page).to.include(`\`${factDocument(status, '').kind}\``);
  });

  it('lists every kind of a note with its fields, and no other', () => {
    const section = page.slice(page.indexOf('### Notes'), page.indexOf('### Muted monitors'));
    const rows = [...section.matchAll(/^\| `(.+?)` \| (.+?) \|/gm)];
    const listed = rows.map(([, kind, fields]) => `${kind}: ${fields?.replaceAll('`', '')}`);
    const known = EVERY_NOTE.map((note) => {
      const { kind, text: _text, ...fields } = factDocument(note, '');
      return `${kind}: ${Object.keys(fields).join(', ')}`;
    });
    expect(listed).to.have.members(known);
  });

  it('lists every kind of a forecast', () => {
    for (const kind of Object.keys(FORECASTS)) expect(page).to.include(`| \`${factDocument({ kind }, '').kind}\` |`);
  });

  it('gives each error code its real HTTP status', () => {
    for (const code of ERROR_CODES) {
      const { status } = errorAnswer(new AppError(code, ''));
      if (status === 500 && code !== 'E_INTERNAL') expect(page).not.to.include(`\`${code}\``);
      else expect(page).to.match(new RegExp(`^\\| ${status} \\|.*\`${code}\``, 'm'));
    }
  });
});
