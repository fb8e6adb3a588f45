import { writeFileSync } from 'node:fs';
import { expect } from 'chai';
import { isPatroniFile, readPatroniFile } from '../../../../src/engines/postgres/setup/patroni-file.js';
import { requireConvertible } from '../../../../src/engines/postgres/setup/patroni-takeover.js';
import { useTempDirectory } from '../../../kit/temp-directory.js';

const FILE = `scope: 15
name: db5
etcd3: { host: 10.0.0.5:2379 }
restapi:
  listen: 10.0.0.5:8008
postgresql:
  connect_address: 10.0.0.5:5432
  data_dir: /srv/data
tags:
`;

describe("Patroni's file", () => {
  const pathOf = useTempDirectory();

  function fileWith(text: string): string {
    writeFileSync(pathOf('patroni.yml'), text);
    return pathOf('patroni.yml');
  }

  it('is told from a sentinel.conf and from a missing file', () => {
    const found = [FILE, 'sentinel monitor main 10.0.0.5 6379 2\n'].map((text) => isPatroniFile(fileWith(text)));
    expect([...found, isPatroniFile(pathOf('absent'))]).to.deep.equal([true, false, false]);
  });

  it('may repeat a key, and has the booleans of YAML 1.1', () => {
    const { values } = readPatroniFile(fileWith(`${FILE}tags: { nosync: yes }\n`));
    expect([values.scope, values.tags]).to.deep.equal(['15', { nosync: true }]);
  });

  for (const [text, problem] of [
    [`${FILE}citus:\n  group: 0\n`, ':10: this is a node of Citus'],
    [FILE.replace('etcd3', 'consul'), ':3: only with etcd'],
    [`tags: a: b\n${FILE}`, ':1: Nested mappings'],
    [FILE.replace('name: db5\n', ''), ': name is missing'],
    [FILE.replace('/srv/data', '[]'), ':8: postgresql.data_dir is missing or invalid'],
  ] as const) {
    it(`is refused with "${problem}"`, () => {
      const path = fileWith(text);
      expect(() => requireConvertible(readPatroniFile(path))).to.throw(`${path}${problem}`);
    });
  }
});
