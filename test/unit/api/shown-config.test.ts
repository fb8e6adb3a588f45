import { expect } from 'chai';
import { shownConfig } from '../../../src/api/settings.js';
import { loadConfig } from '../../../src/config/load.js';

/** Marks every value that may contain a secret. */
const WATCHWORD = 'watchword-of-sixteen';

const FULL_OF_SECRETS = `
monitor:
  address: 10.0.0.5
  peers: [10.0.0.6, 10.0.0.7]
  secret_file: secret
  password: ${WATCHWORD}
  keepalived: { notify_command: /opt/${WATCHWORD}, mail: { to: [a@b.org], from: a@b.org, server: 10.0.0.9 } }
notifications:
  - { name: a, type: amqp, url: "amqp://user@10.0.0.9", password_file: secret }
  - { name: b, type: webhook, url: "https://example.org/${WATCHWORD}", secret_file: secret }
  - { name: c, type: mail, url: "smtp://user@10.0.0.9", password_file: secret, from: a@b.org, to: [a@b.org] }
  - { name: d, type: program, command: [/bin/tell, --token, ${WATCHWORD}] }
groups:
  - name: telemetry
    servers: [10.0.0.5, 10.0.0.6, 10.0.0.7]
    auth: { user: quorate, password: ${WATCHWORD} }
    tls: { ca_file: secret, cert_file: secret, key_file: secret }
    virtual_addresses: [{ address: 10.0.0.100/32, interface: eth0 }]
    address_mode: hooks
    address_hooks: { claim: [/c, ${WATCHWORD}], release: [/r, ${WATCHWORD}], verify: [/v, ${WATCHWORD}] }
  - name: other
    servers: [10.0.0.5:6380, 10.0.0.6:6380]
    virtual_addresses: [{ address: 10.0.0.101/32, interface: eth0 }]
    address_mode: keepalived
    keepalived: { virtual_router_id: 51, password: ${WATCHWORD.slice(0, 8)} }
`;

describe('the configuration that a monitor shows', () => {
  const config = loadConfig(FULL_OF_SECRETS, 'quorate.yaml', {
    hostName: 'ts01',
    readReferencedFile: () => ({ text: `-----BEGIN ${WATCHWORD}-----`, isWorldAccessible: false }),
  });
  const shown = shownConfig(config);

  it('omits secrets, passwords and keys, and URLs and commands that may contain them', () => {
    expect(JSON.stringify(config).split(WATCHWORD).length).to.be.above(12);
    expect(JSON.stringify(shown)).to.not.include(WATCHWORD.slice(0, 8));
  });

  it('shows which of them are set', () => {
    expect(shown).to.deep.include({
      secrets: 1,
      has_password: true,
      notifications: [
        { name: 'a', type: 'amqp' },
        { name: 'b', type: 'webhook' },
        { name: 'c', type: 'mail' },
        { name: 'd', type: 'program' },
      ],
    });
    expect(shown['groups'])
      .to.have.nested.property('[0].auth')
      .that.deep.equals({ user: 'quorate', has_password: true });
  });

  it('uses the names and units of the HTTP API', () => {
    expect(shown['groups']).to.have.nested.property('[0].down_after', 5);
    expect(shown['groups']).to.have.nested.property('[0].virtual_addresses[0]', '10.0.0.100/32 on eth0');
  });
});
