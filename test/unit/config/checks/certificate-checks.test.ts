import { expect } from 'chai';
import { certificateFindings } from '../../../../src/config/checks/certificate-checks.js';
import { makeCertificates, type Certificates } from '../../../kit/certificates.js';

const DAY_MS = 86_400_000;

describe("the monitor's own certificate", () => {
  let [own, other]: Certificates[] = [];

  before(async () => {
    [own, other] = await Promise.all([makeCertificates(['10.0.0.5', 'fd00::5']), makeCertificates(['10.0.0.5'])]);
  });
  after(() => Promise.all([own?.remove(), other?.remove()]));

  /** The certificate is valid for one day. */
  const look = ({ address = '10.0.0.5', cert = own?.cert ?? '', key = own?.key ?? '', inDays = 0 } = {}) => {
    const texts = new Map([
      ['monitor.tls.cert_file', cert],
      ['monitor.tls.key_file', key],
    ]);
    const { issues, warnings } = certificateFindings({ monitor: { address } }, texts, Date.now() + inDays * DAY_MS);
    return [...issues.map(({ problem, hint }) => `${problem}; ${hint}`), ...warnings];
  };

  it('is accepted for each of its addresses, with a warning that it expires soon', () => {
    const near = 'monitor.tls.cert_file: the certificate expires in 0 days; renew it and reload';
    expect(look()).to.deep.equal([near]);
    expect(look({ address: 'fd00::5' })).to.deep.equal([near]);
    expect(look({ inDays: -30 })).to.deep.equal([]);
  });

  it('causes only a warning when it has expired, because peers do not check it', () => {
    expect(look({ inDays: 2 })).to.deep.equal([
      'monitor.tls.cert_file: the certificate has expired, so clients reject this monitor; renew it and reload',
    ]);
  });

  it('is refused if it is for another address, does not match the key, or is unreadable', () => {
    expect(look({ address: '10.0.0.6' })[0]).to.equal(
      'is not valid for 10.0.0.6; issue one with subjectAltName=IP:10.0.0.6',
    );
    expect(look({ key: other?.key ?? '' })[0]).to.equal(
      'does not match key_file; use the key that the certificate was issued for',
    );
    expect(look({ cert: '-----BEGIN nothing' })[0]).to.match(/^or its key cannot be read: /);
  });
});
