import { expect } from 'chai';
import { loadText, problemsIn } from './load-text.js';

/** The problems in the configuration of a monitor with this line. */
function problemsWith(line: string): string {
  const text = `monitor:
  address: 10.0.0.5
  ${line}
groups:
  - { name: telemetry, engine: redis, servers: [10.0.0.5, 10.0.0.6] }
`;
  return problemsIn(() => loadText(text));
}

describe('a configuration without a secret', () => {
  it('is refused if a peer is on another host, with the command that creates a secret', () => {
    expect(problemsWith('peers: [127.0.0.6, 10.0.0.6]')).to.equal(
      'q.yaml:2:3  monitor.secret_file: is required when peers are on other hosts; run (umask 077; head -c 32 ' +
        '/dev/urandom | base64 > /etc/quorate/secret) on one host, copy that file to the others, and set secret_file on every host',
    );
  });

  for (const line of [
    'peers: [127.0.0.6, "[::1]:26380"]',
    'peers: []',
    'without_secret: anybody-may-command\n  peers: [10.0.0.6]',
    'secret_file: secret\n  peers: [10.0.0.6]',
  ]) {
    it(`is accepted with ${line.replace('\n ', ',')}`, () => {
      expect(problemsWith(line)).to.equal('');
    });
  }
});
