import { readFileSync, writeFileSync } from 'node:fs';
import { expect } from 'chai';
import { parse } from 'yaml';
import { RECEIVER_TYPES, sharedReceiverKeysOf } from '../../../../src/config/file/receiver-types.js';
import { sharedKeysOf } from '../../../../src/config/file/document.js';
import { ENGINE_NAMES } from '../../../../src/engines/registry.js';
import { configKeys, describeConfig, keyNamesUnder } from '../../../../src/config/file/describe.js';
import { loadConfig } from '../../../../src/config/load.js';
import { makeCertificates, type Certificates } from '../../../kit/certificates.js';
import { readText } from '../../../kit/source/source-tree.js';

const PAGE = new URL('../../../../docs/reference/configuration.md', import.meta.url);
/** The table of all keys on that page. */
const TABLE = /^\| key \|.*\n(?:\|.*\n)+/m;

function keysOf(value: unknown, path: string): string[] {
  if (path.endsWith('.parameters')) return [path];
  if (Array.isArray(value) && value.some((item) => typeof item === 'object')) {
    return value.flatMap((item) => keysOf(item, `${path}[]`));
  }
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return [path];
  return Object.entries(value).flatMap(([key, inner]) => keysOf(inner, path === '' ? key : `${path}.${key}`));
}

describe('the configuration reference', () => {
  const sample = readText('conf/quorate.yaml');
  const allShown = sample.replaceAll(/^(\s*)#(?=[a-z]|- )/gm, '$1');
  let certificates: Certificates;
  const context = {
    hostName: 'ts01',
    isOwnAddress: (host: string) => host === '10.0.0.5',
    readReferencedFile: (file: string) => {
      const pem = file.endsWith('monitor.pem') ? certificates.cert : file.endsWith('.key') ? certificates.key : null;
      return { text: pem ?? '-----BEGIN 16 characters', isWorldAccessible: false };
    },
  };

  before(async () => {
    certificates = await makeCertificates(['10.0.0.5']);
  });
  after(() => certificates.remove());

  it('conf/quorate.yaml loads unmodified', () => {
    const config = loadConfig(sample, 'conf/quorate.yaml', context);
    expect(config.peers).to.have.length(2);
    expect(config.groups[0]).to.include({ quorum: null, rebootAfterMs: 50_000, parallelSyncs: 3 });
  });

  it('conf/quorate.yaml shows every key', () => {
    const shown = new Set(keysOf(parse(allShown), ''));
    expect([...shown]).to.have.members(configKeys().map(({ key }) => key));
  });

  it('conf/quorate.yaml loads with every key in use', () => {
    const text = allShown.replaceAll(/^ *password_file.*\n/gm, '');
    const config = loadConfig(text, 'conf/quorate.yaml', context);
    expect(config).to.deep.include({ name: 'ts01', password: 'change me', secrets: ['-----BEGIN 16 characters'] });
    expect(config.groups[0]?.auth).to.deep.equal({ user: 'quorate', password: 'change me' });
    expect(config.groups[0]?.tls).to.include({ isVerified: true });
  });

  it('conf/quorate.yaml shows the defaults', () => {
    const shown = parse(allShown) as { monitor: Record<string, unknown>; groups: Record<string, unknown>[] };
    for (const { key, default: fallback } of configKeys()) {
      const value = key.startsWith('monitor.') ? shown.monitor[key.slice(8)] : shown.groups[0]?.[key.slice(9)];
      if (fallback?.startsWith('`') && !fallback.startsWith('`[') && value !== undefined) {
        expect(`\`${JSON.stringify(value).replaceAll('"', '')}\``, key).to.equal(fallback);
      }
    }
  });

  it('docs/reference/configuration.md has the table of the schema', () => {
    const page = () => readFileSync(PAGE, 'utf8');
    const shared = [
      ...ENGINE_NAMES.flatMap(sharedKeysOf).map((key) => `groups[].${key}`),
      ...RECEIVER_TYPES.flatMap(sharedReceiverKeysOf).map((key) => `notifications[].${key}`),
    ];
    const table = () =>
      describeConfig((key) =>
        shared.some((each) => key.startsWith(each) && /^(?:$|[.[])/.test(key.slice(each.length))),
      );
    if (process.env['UPDATE_DOCS'] === '1') writeFileSync(PAGE, page().replace(TABLE, table));
    expect(TABLE.exec(page())?.[0]).to.equal(table());
  });

  it('lists the keys of a mapping', () => {
    expect(keyNamesUnder('')).to.deep.equal(['monitor', 'notifications', 'groups']);
    expect(keyNamesUnder('groups[].auth')).to.deep.equal(['user', 'password', 'password_file']);
    expect(keyNamesUnder('groups[]')).to.include.members(['name', 'tls', 'failback']);
    expect(keyNamesUnder('nothing')).to.deep.equal([]);
  });
});
