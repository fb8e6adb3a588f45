import { readFileSync, writeFileSync } from 'node:fs';
import { expect } from 'chai';
import { stringify } from 'yaml';
import { addedRights, bodyOf } from '../../../src/cli/commands/config/proposal.js';
import {
  createAuthority,
  createKey,
  issueCertificate,
  type Authority,
} from '../../../src/cli/commands/setup/authority.js';
import { completed } from '../../../src/config/cluster/applied-files.js';
import { admit, signPermit, withPermit, type Permit } from '../../../src/config/permits.js';
import { readHostFile } from '../../../src/config/read.js';
import { allow } from '../../../src/main/quorate-allow.js';
import { useTempDirectory } from '../../kit/temp-directory.js';

const ADDRESS = 'address eth0 10.0.0.100/32';

describe("root's permits", () => {
  const at = useTempDirectory();
  let [authority, stranger]: Authority[] = [];
  const signed = (...rights: string[]) => signPermit([authority?.key ?? ''], rights);

  before(async () => ([authority, stranger] = await Promise.all([1, 2].map(() => createAuthority(Date.now())))));

  async function writeHost(tls: object = { ca_key_file: 'ca.key' }): Promise<string> {
    const [key, { cert = '', key: caKey = '' } = {}] = [createKey(), authority];
    const own = await issueCertificate({ cert, key: caKey }, { host: '10.0.0.5', key }, Date.now());
    const files = { cert_file: 'own.pem', key_file: 'own.key', ca_file: 'ca.pem', ...tls };
    const text = stringify({ monitor: { address: '10.0.0.5', data_dir: at(), tls: files }, groups: [] });
    for (const [name, content] of Object.entries({ 'own.pem': own, 'own.key': key, 'ca.pem': cert, 'q.yaml': text }))
      writeFileSync(at(name), content);
    return at('q.yaml');
  }

  function allowlistWith(file: string, permits: unknown): string {
    writeFileSync(at('permits.json'), JSON.stringify(permits));
    allow(file, at('allowed'));
    return readFileSync(at('allowed'), 'utf8');
  }

  it('extend the allowlist by addresses and by the servers of this host', async () => {
    const permit = signed(ADDRESS, 'server 10.0.0.5:6380', 'server 10.0.0.6:6380');
    expect(allowlistWith(await writeHost(), [permit])).to.equal(`${ADDRESS}\nserver 10.0.0.5:6380\n`);
  });

  it('cannot be forged by the monitor, which writes their file', async () => {
    const [file, rights] = [await writeHost(), ['server 10.0.0.5:22']];
    const [, admission = ''] = admit({ key: authority?.key ?? '' }, rights).split(' ');
    const forgeries = [
      [{ ...signed(ADDRESS), rights }],
      [signPermit([stranger?.key ?? ''], rights)],
      [{ rights, signature: admission }],
      [{ rights, signature: '' }],
      [signed('device /dev/sda')],
      'server 10.0.0.5:22',
    ];
    for (const permits of forgeries) expect(allowlistWith(file, permits)).to.equal('');
  });

  it("do not count on a host whose authority is not the cluster's own", async () => {
    expect(allowlistWith(await writeHost({}), [signed(ADDRESS)])).to.equal('');
  });

  it('are stored once, only if they are valid, and for as long as they are needed', async () => {
    const file = readHostFile(await writeHost(), { hostName: 'db5' });
    const document = { groups: [{ name: 'main', servers: ['10.0.0.5:6379'] }] };
    const add = (permits: readonly Permit[], added: Permit) =>
      withPermit({ permits, document }, added, { file, isDryRun: false });
    const first = add([], signed('server 10.0.0.5:6379'));
    expect(add(first, signed('server 10.0.0.5:6379'))).to.equal(first);
    expect(add(first, signPermit([stranger?.key ?? ''], [ADDRESS]))).to.equal(first);
    const unsigned = { rights: [ADDRESS], signature: '' };
    expect(add(first, unsigned)).to.equal(first);
    expect(withPermit({ permits: first, document }, unsigned, { file, isDryRun: true })).to.include(unsigned);
    const many = Array.from({ length: 30 }, (_, n) => signed(`address eth0 10.0.1.${n + 1}/32`)).reduce(add, first);
    expect(many).to.have.length(21).and.include(first[0]);
  });

  it('are not signed for a dry run', async () => {
    const [config, sink] = [await writeHost(), { write: () => true }];
    writeFileSync(at('ca.key'), authority?.key ?? '');
    const target = { monitor: { host: '10.0.0.5', port: 8379 }, publicKey: '' };
    const signatureOf = async (dryRun: boolean) => {
      const proposal = { configuration: {}, rights: [ADDRESS] };
      return (await bodyOf({ stdout: sink, stderr: sink, env: {} }, { config, dryRun }, proposal, target)).permit
        ?.signature;
    };
    expect(await signatureOf(true)).to.equal('');
    expect(await signatureOf(false)).to.have.length.above(80);
  });

  it('are signed only for what the operator has typed', () => {
    const current = { groups: [{ name: 'main', engine: 'service', servers: ['10.0.0.5:22'] }] };
    const virtual = [{ address: '10.0.0.100', interface: 'eth0' }];
    const typed = { groups: [{ name: 'main', engine: 'redis', virtual_addresses: virtual }] };
    expect(addedRights(typed, completed(typed, current), current)).to.deep.equal([ADDRESS]);
  });
});
