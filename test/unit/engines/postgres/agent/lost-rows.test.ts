import { expect } from 'chai';
import {
  committedIn,
  noteChange,
  type ChangedRelation,
} from '../../../../../src/engines/postgres/agent/lost-rows/read-wal.js';
import { connectLines, csvLine, insertLine } from '../../../../../src/engines/postgres/agent/lost-rows/table-rows.js';

const lineOf = (xid: number, desc: string): string =>
  `rmgr: Heap        len (rec/tot):     59/    59, tx: ${String(xid).padStart(10)}, lsn: 0/03000028, prev 0/02000100, desc: ${desc}`;
const TIME = '2026-12-25 22:00:00.123456 UTC';

describe('a line of pg_waldump', () => {
  for (const [xid, desc, xids] of [
    [735, `COMMIT ${TIME}`, [735]],
    [4_294_967_295, `COMMIT ${TIME}; inval msgs: catcache 80`, [4_294_967_295]],
    [735, `COMMIT ${TIME}; rels: base/5/16384; subxacts: 736 738; inval msgs: catcache 7`, [735, 736, 738]],
    [0, `COMMIT_PREPARED 740: ${TIME}; subxacts: 741`, [740, 741]],
    [735, `ABORT ${TIME}; subxacts: 736`, []],
    [740, `PREPARE gid one: ${TIME}`, []],
  ] as const) {
    it(`commits [${xids.join()}] with ${desc}`, () => {
      expect(committedIn(lineOf(xid, desc))).to.deep.equal(xids);
    });
  }

  it('names the page of a new row, and counts a deletion, if its transaction was committed', () => {
    const relations = new Map<string, ChangedRelation>();
    const block = (number: number, index = 0): string => `blkref #${index}: rel 1663/5/16384 blk ${number}`;
    for (const [xid, desc] of [
      [7, `INSERT+INIT off 1 flags 0x00, ${block(1)}`],
      [7, `MULTI_INSERT 61 tuples flags 0x02, ${block(2)} FPW`],
      [7, `UPDATE off 1 xmax 7 flags 0x00 ; new off 5 xmax 0, ${block(3)}, ${block(90, 1)}`],
      [7, `HOT_UPDATE old_xmax: 7, old_off: 1, old_infobits: [], flags: 0x00, new_xmax: 0, new_off: 2, ${block(4)}`],
      [7, `DELETE off 3 flags 0x00 KEYS_UPDATED , ${block(91)}`],
      [7, `LOCK off 3: xid 7: flags 0x00 LOCK_ONLY , ${block(92)}`],
      [8, `INSERT off 1 flags 0x00, ${block(93)}`],
    ] as const)
      noteChange(relations, new Set([7]), lineOf(xid, desc));
    expect([...relations.values()]).to.deep.equal([
      { tablespace: 1663, database: 5, filenode: 16_384, blocks: new Set([1, 2, 3, 4]), deleted: 1 },
    ]);
  });
});

describe('a lost row', () => {
  it('is a CSV line that distinguishes NULL from an empty string, and never acts as an end-of-data marker', () => {
    expect(csvLine([null, '', 'a b', 'a,b', 'say "a"', 'a\nb'])).to.equal(',"",a b,"a,b","say ""a""","a\nb"\n');
    expect(csvLine(['\\.'])).to.equal('"\\."\n');
  });

  it('is a statement that is safe from injection through values and column names', () => {
    const table = { name: 'public."T"', columns: ['a"b', 'c'] };
    expect(insertLine(table, ["\\'); drop table t; --", null])).to.equal(
      `INSERT INTO public."T" ("a""b", "c") OVERRIDING SYSTEM VALUE VALUES ('\\''); drop table t; --', NULL) ON CONFLICT DO NOTHING;\n`,
    );
  });

  for (const [database, argument] of [
    ['app', `'"dbname=''app''"'`],
    ["host=evil o'x", `'"dbname=''host=evil o\\\\''x''"'`],
    ['a\n\\! id', `'"dbname=''a\\n\\\\\\\\! id''"'`],
  ] as const) {
    it(`is restored to the database ${JSON.stringify(database)}, whose name psql cannot misinterpret`, () => {
      expect(connectLines(database).split('\n')[0]).to.equal(`\\connect -reuse-previous=on ${argument}`);
    });
  }
});
