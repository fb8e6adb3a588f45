import { expect } from 'chai';
import { evaluateWebAccess, type WebAccess } from '../../../../../src/cli/commands/cluster/evaluate-web-access.js';
import type { WebResponse } from '../../../../../src/engines/http/web-client.js';

const page = (text: string, status = 200): WebResponse => ({ kind: 'page', status, text });
const [REFUSED, SILENT] = [{ kind: 'refused' }, { kind: 'silent' }] as const;

/** The responses are those of the address, the leader and the standby. */
function evaluate([seen = SILENT, ...direct]: readonly WebResponse[], more: Partial<WebAccess> = {}): string {
  const members = direct.map((response, index) => ({ server: `app${index}`, handshake: null, response }));
  const fixed = { host: 'front', path: '/', handshake: null, isVerified: true, leader: 'app0', nowUnixMs: 1 };
  const verdicts = evaluateWebAccess({ ...fixed, responses: [seen], members, ...more });
  return verdicts.map(({ result, text }) => `${result}: ${text}`).join('\n');
}

describe('the access check of an application', () => {
  for (const [title, responses, verdict] of [
    ['recognizes the leader', [page('a'), page('a'), page('b')], /^pass/],
    ['recognizes a leader that alone serves a changing page', [page('1'), page('2'), REFUSED], /^pass/],
    ['warns of a standby', [page('b'), page('a'), page('b')], /^warn.*standby app1/],
    ['does not guess between equal pages', [page('a'), page('a'), page('a')], /^unverified/],
    ['does not judge another protocol', [SILENT, SILENT, SILENT], /^unverified.*HTTP/],
    ['fails a silent balancer', [SILENT, page('a'), page('b')], /^fail: does not respond/],
    ['fails an error page', [page('', 503), page('a'), page('b')], /^fail.*503/],
    ['fails another service', [page('', 302), page('a'), page('b')], /^fail.*unlike any member/],
  ] as const)
    it(title, () => void expect(evaluate(responses)).to.match(verdict));

  it('fails without a leader', () => {
    expect(evaluate([page('a'), page('a')], { leader: null })).to.equal('fail: the group has no working leader');
  });

  it('checks only the certificate of a balancer that terminates TLS', () => {
    const handshake = { protocol: 'TLSv1.2', fingerprint: 'own', isValidForName: true, endUnixMs: 0 };
    const verdicts = evaluate([page('a'), page('a')], { handshake });
    expect(verdicts).to.include('fail: its certificate has expired').and.not.include('unverified');
  });
});
