import { X509Certificate } from 'node:crypto';
import { expect } from 'chai';
import {
  createAuthority,
  createKey,
  isCurrent,
  issueCertificate,
  isUsable,
  type Authority,
} from '../../../src/cli/commands/setup/authority.js';
import { admit, admittedBy } from '../../../src/config/permits.js';

const NOW = Date.parse('2027-01-01T00:00:00Z');
const DAY = 86_400_000;

describe("the cluster's certificate authority", () => {
  let own: Authority;
  let other: Authority;
  before(async () => ([own, other] = await Promise.all([createAuthority(NOW), createAuthority(NOW)])));

  for (const host of ['10.0.0.5', 'fd00::5', `db1.${'example.'.repeat(9)}com`]) {
    it(`issues a certificate for ${host}, which is due for renewal after eight months`, async () => {
      const subject = { host, key: createKey() };
      const cert = await issueCertificate(own, subject, NOW);
      expect(new X509Certificate(cert).checkIssued(new X509Certificate(own.cert))).to.equal(true);
      const verdicts = [-4000, -30, 244, 246].map((days) => isCurrent(cert, own, subject, NOW + days * DAY));
      expect(verdicts).to.deep.equal([false, true, true, false]);
      expect(isCurrent(cert, other, subject, NOW)).to.equal(false);
      expect(isCurrent(cert, own, { ...subject, host: '10.0.0.6' }, NOW)).to.equal(false);
      expect(isCurrent(cert, own, { host, key: createKey() }, NOW)).to.equal(false);
    });
  }

  it('believes only its own, unchanged admissions', () => {
    const members = ['10.0.0.6:26379', '10.0.0.6:5432'];
    const admission = admit(own, members);
    expect(admittedBy(own, admission)).to.deep.equal(members);
    for (const forged of [admit(other, members), admission.replace('5432', '5433'), members.join(), '', 'a b'])
      expect(admittedBy(own, forged), forged).to.deep.equal([]);
    expect([isUsable(own), isUsable({ ...own, key: other.key })]).to.deep.equal([true, false]);
  });
});
