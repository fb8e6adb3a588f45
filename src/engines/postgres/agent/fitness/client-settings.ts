// Describes the settings and certificates that decide whether a client can connect and work.

import { createHash, X509Certificate } from 'node:crypto';
import { hostname } from 'node:os';
import { resolve } from 'node:path';
import * as z from 'zod/mini';
import { splitAddress } from '../../../../platform/endpoint/host-port.js';
import { readOrEmpty } from '../../../../platform/files/optional-file.js';
import { listensOnRequiredAddresses } from '../../host/listening.js';
import type { Site } from '../../host/site.js';
import type { Session } from '../../sql/session.js';
import { librariesIn } from './data-needs.js';
import type { Profile } from './profile.js';

const PRELOADS = ['shared_preload_libraries', 'session_preload_libraries', 'local_preload_libraries'];
const NAMES = [
  ...PRELOADS,
  'ssl',
  'ssl_cert_file',
  'ssl_ca_file',
  'ssl_min_protocol_version',
  'listen_addresses',
  'wal_level',
  'search_path',
  'default_transaction_read_only',
];

const schema = z.record(z.string(), z.object({ now: z.string(), next: z.string() }));

/** `next` is the value after a restart. A value that our session, role or database overrides is read from the files. */
const QUERY = `with files as materialized (select * from pg_file_settings)
  select json_object_agg(name, json_build_object('next', next, 'now', case when context = 'postmaster' or name ~ '^ssl' then setting else next end))
  from (select *, case when source = 'command line' then setting else coalesce(
          (select f.setting from files f where lower(f.name) = s.name order by seqno desc limit 1), boot_val, '') end as next
        from pg_settings s where name = any ('{${NAMES.join()}}')) as each`;

/** The application's own, such as `app.secret`. Those of an extension that is not loaded only tune that extension. */
const CUSTOM = `select coalesce(json_object_agg(name, setting), '{}') from (
  select distinct on (1) lower(name) as name, setting from pg_file_settings where name like '%.%'
  and lower(name) not in (select lower(name) from pg_settings)
  and lower(split_part(name, '.', 1)) not in (select name from pg_available_extensions union values ('auto_explain'), ('auth_delay'))
  order by 1, seqno desc) as each`;

type Setting = (name: string) => string;

export async function describeSettings(
  site: Site,
  session: Session,
): Promise<Pick<Profile, 'missing' | 'provided' | 'expected' | 'custom'>> {
  const values = await session.json(QUERY, schema);
  const now: Setting = (name) => values[name]?.now ?? '';
  const [provided, next] = [featuresOf(site, now), featuresOf(site, (name) => values[name]?.next ?? '')];
  const custom = Object.entries(await session.json(CUSTOM, z.record(z.string(), z.string()))).filter(
    ([name]) => site.settings.parameters?.[name] === undefined,
  );
  const hasAddresses = listensOnRequiredAddresses(site, now('listen_addresses'));
  return {
    missing: hasAddresses ? [] : ['the virtual addresses in listen_addresses'],
    provided: [...provided],
    expected: provided.filter((each) => next.includes(each)),
    custom: Object.fromEntries(custom.map(([name, value]) => [name, digestOf(site, name, value)])),
  };
}

/** The value may be a secret. Null if it is meant to differ, as one that names this host is. */
function digestOf({ server, settings }: Site, name: string, value: string): string | null {
  const ownNames = [splitAddress(server).host, hostname(), hostname().split('.')[0]];
  const isOwn = (value.match(/[\w.-]+/g) ?? []).some((word) => ownNames.includes(word));
  return isOwn || settings.per_host_parameters.includes(name) ? null : createHash('sha256').update(value).digest('hex');
}

const ON = /^(?:on|t|y|1)/i;
const TLS_VERSIONS = ['TLSv1', 'TLSv1.1', 'TLSv1.2', 'TLSv1.3'];

/** Shared parameters are left out: they differ only for the moment in which the agents apply a change. */
function featuresOf(site: Site, setting: Setting): readonly string[] {
  const schemas = setting('search_path').replace(/\s/g, '');
  const features = {
    wal_level: setting('wal_level').toLowerCase() === 'logical' ? ['wal_level = logical'] : [],
    search_path: [`search_path = ${schemas}`],
    default_transaction_read_only: ON.test(setting('default_transaction_read_only'))
      ? []
      : ['default_transaction_read_only = off'],
  };
  const isShared = (name: string): boolean => name !== 'wal_level' && site.settings.parameters?.[name] !== undefined;
  return [
    ...PRELOADS.flatMap((name) =>
      librariesIn(setting(name)).map((library) => `${library.replace(/^.*\/|\.so$/g, '')} in ${name}`),
    ),
    ...Object.entries(features).flatMap(([name, found]) => (isShared(name) ? [] : found)),
    ...(ON.test(setting('ssl')) ? ['ssl = on', ...tlsFeaturesOf(site, setting)] : []),
  ];
}

function tlsFeaturesOf({ dataDir, virtualAddresses, login }: Site, setting: Setting): readonly string[] {
  const read = (name: string) => certificatesIn(readOrEmpty(resolve(dataDir, setting(name))));
  const [[own], authorities] = [read('ssl_cert_file'), read('ssl_ca_file')];
  const oldest = TLS_VERSIONS.findIndex(
    (each) => each.toLowerCase() === setting('ssl_min_protocol_version').toLowerCase(),
  );
  const covers = (address: string): boolean =>
    own?.checkIP(address) !== undefined || own?.subject.split('\n').includes(`CN=${address}`) === true;
  // Clients cannot verify a self-signed certificate on several hosts, such as Debian's. An authority renames its
  // intermediate certificates more often than itself. The cluster's authority vouches for its successor.
  const isManaged = login.tls?.managedCaFile !== undefined;
  const issuer = isManaged || own?.issuer === own?.subject ? undefined : own?.issuer.split('\n');
  const authority = issuer?.find((part) => part.startsWith('O=')) ?? issuer?.join(', ');
  const isCurrent = Date.parse(own?.validTo ?? '') > Date.now();
  return [
    ...(oldest < TLS_VERSIONS.length - 1 ? ['TLS 1.2 (ssl_min_protocol_version)'] : []),
    ...(authority === undefined ? [] : [`a certificate from ${authority}`]),
    ...(isCurrent ? ['a certificate that has not expired'] : []),
    ...virtualAddresses.filter(covers).map((address) => `a certificate for ${address}`),
    ...authorities.map(({ subject }) => `${subject.replaceAll('\n', ', ')} in ssl_ca_file`),
  ];
}

function certificatesIn(pem: string): readonly X509Certificate[] {
  return (pem.match(/-----BEGIN CERTIFICATE-----[^-]*-----END CERTIFICATE-----/g) ?? []).flatMap((text) => {
    try {
      return new X509Certificate(text);
    } catch {
      return [];
    }
  });
}
