import { writeFileSync } from 'node:fs';
import { setImmediate as settle } from 'node:timers/promises';
import { expect } from 'chai';
import { serverId } from '../../../../sentinel/index.js';
import { AddressBook } from '../../../../src/platform/endpoint/address-book.js';
import { listenerOf } from '../../../../src/platform/endpoint/resolver.js';
import { nodeFileSystem } from '../../../../src/platform/files/file-system.js';
import { createManualTimers } from '../../../kit/manual-timers.js';
import { useTempDirectory } from '../../../kit/temp-directory.js';

describe('the address book', () => {
  const timers = createManualTimers();
  const at = useTempDirectory();
  let answer: () => Promise<readonly string[]>;
  let lookups: number;
  let book: AddressBook;

  const answerWith = (...addresses: string[]) => (answer = () => Promise.resolve(addresses));
  const fail = () => (answer = () => Promise.reject(Object.assign(new Error('no'), { code: 'ENOTFOUND' })));
  const hang = () => (answer = () => new Promise(() => undefined));
  const file = () => at('not-yet-created', 'addresses.json');
  const create = (path = file()) => {
    const lookUp = () => ((lookups += 1), answer());
    return new AddressBook({
      fs: nodeFileSystem,
      self: { address: '10.0.0.1', listen: null },
      hosts: () => ['db2'],
      file: path,
      timers,
      lookUp,
    });
  };
  const nextRound = () => (timers.advance(5000), settle());

  beforeEach(async () => {
    lookups = 0;
    answerWith('10.0.0.2');
    book = create();
    await book.start();
  });

  afterEach(() => book.close());

  it('follows a host to its new address', async () => {
    answerWith('10.0.0.12');
    await nextRound();
    expect(await book.find('db2')).to.equal('10.0.0.12');
  });

  it('keeps the address in use while it is among the answers, and otherwise prefers IPv4', async () => {
    answerWith('10.0.0.1', '10.0.0.2');
    await nextRound();
    expect(await book.find('db2')).to.equal('10.0.0.2');
    answerWith('fd00::2', '127.0.1.1', '10.0.0.9');
    await nextRound();
    expect(book.addressesOf('db2')).to.deep.equal(['10.0.0.9', 'fd00::2', '127.0.1.1']);
  });

  it('keeps the last answer, and reports a name from its second failure until it resolves', async () => {
    fail();
    await nextRound();
    expect(book.failures()).to.deep.equal([]);
    await nextRound();
    expect(book.failures()).to.deep.equal([{ name: 'db2', address: '10.0.0.2' }]);
    answerWith('10.0.0.2');
    await nextRound();
    expect(book.failures()).to.deep.equal([]);
  });

  it('does not wait for a lookup that hangs, and starts no second one', async () => {
    hang();
    for (let round = 0; round < 3; round += 1) await nextRound();
    expect([await book.find('db2'), lookups]).to.deep.equal(['10.0.0.2', 2]);
  });

  it('has its answers at once after a restart', async () => {
    await book.close();
    hang();
    book = create();
    expect(await book.find('db2')).to.equal('10.0.0.2');
    await book.start();
  });

  it('ignores a file with anything but IP addresses', () => {
    writeFileSync(at('damaged'), '{"db2": ["10.0.0.2 trust"]}');
    expect(create(at('damaged')).addressesOf('db2')).to.deep.equal([]);
  });

  it('resolves a new name on demand, and does not report it', async () => {
    fail();
    expect(await book.find('db9')).to.equal(null);
    timers.advance(1000);
    expect([await book.find('db9'), book.failures()]).to.deep.equal([null, []]);
  });
});

describe('a server, as the privileged programs know it,', () => {
  for (const [server, address, listen, expected] of [
    ['10.0.0.5:6379', '10.0.0.5', null, '10.0.0.5:6379'],
    ['db1:6379', 'db1', null, '*:6379'],
    ['db2:6379', 'db1', null, 'db2:6379'],
    ['203.0.113.5:6379', '203.0.113.5', '0.0.0.0', '*:6379'],
    ['db1:6379', 'db1', 'fd00::5', '[fd00::5]:6379'],
  ] as const) {
    it(`is ${expected} for ${server} on ${address} with listen: ${listen}`, () => {
      expect(listenerOf(serverId(server), { address, listen })).to.equal(expected);
    });
  }
});
