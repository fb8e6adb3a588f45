// Finds the rules in pg_hba.conf that admit clients from the network without a password.

import { dirname, resolve } from 'node:path';
import { isLoopback } from '../../../platform/endpoint/host-port.js';
import { readOrEmpty } from '../../../platform/files/optional-file.js';
import { configFilesIn } from './data-directory.js';

/** Each with its file and line. `parents` are the files that include this one. */
export function trustRules(file: string, parents: readonly string[] = []): readonly string[] {
  if (parents.includes(file)) return [];
  let line = 1;
  return (readOrEmpty(file).match(/(?:.*\\\r?\n)*.*\r?\n?/g) ?? []).flatMap((record) => {
    const place = `${file}:${line}`;
    line += record.split('\n').length - 1;
    const fields = fieldsOf(record);
    const [type = '', named = ''] = fields;
    if (!type.startsWith('include')) return admitsStrangers(fields) ? `${place}: ${fields.join(' ')}` : [];
    const path = resolve(dirname(file), named.replaceAll('"', ''));
    return (type === 'include_dir' ? configFilesIn(path) : [path]).flatMap((each) =>
      trustRules(each, [...parents, file]),
    );
  });
}

/** A list continues after a comma, also across a space. */
function fieldsOf(record: string): readonly string[] {
  const [rule = ''] = /^(?:"[^"]*"|[^#])*/.exec(record.replaceAll(/\\\r?\n/g, '')) ?? [];
  return rule.match(/(?:"[^"]*"|,\s*|[^\s",])+/g) ?? [];
}

function admitsStrangers([type = '', , , address = '', ...rest]: readonly string[]): boolean {
  const [host = '', bits] = address.split('/');
  const isNarrow = Number(bits ?? 128) >= (host.includes(':') ? 128 : 8) && rest[0] !== '0.0.0.0';
  const isOwn = ['localhost', 'samehost'].includes(address) || (isLoopback(host) && isNarrow);
  const hasCertificate = rest.some((option) => /^clientcert=(?:1|verify-)/.test(option));
  return type.startsWith('host') && rest.slice(0, 2).includes('trust') && !isOwn && !hasCertificate;
}
