import { expect } from 'chai';
import {
  failureOfConnect,
  failureOfReply,
  isResetByPeer,
} from '../../../../../src/engines/redis/connection/failure.js';

describe('Redis failure', () => {
  const sockets: readonly (readonly [what: string, error: Record<string, string>, kind: string, fault?: string])[] = [
    ['a refused connection', { code: 'ECONNREFUSED', syscall: 'connect' }, 'refused'],
    ['a reset while connecting', { code: 'ECONNRESET', syscall: 'connect' }, 'refused'],
    ['an unreachable host', { code: 'EHOSTUNREACH', syscall: 'connect' }, 'silent'],
    ['an unreachable network', { code: 'ENETUNREACH', syscall: 'connect' }, 'silent'],
    ['a time-out', { code: 'ETIMEDOUT', syscall: 'connect' }, 'silent'],
    ['an error without a code', {}, 'silent'],
    ['a monitor without a free descriptor', { code: 'EMFILE', syscall: 'connect' }, 'faulty', 'no-route'],
    ['an untrusted certificate', { code: 'DEPTH_ZERO_SELF_SIGNED_CERT' }, 'faulty', 'tls-error'],
    ['a server without TLS', { code: 'EPROTO', syscall: 'write' }, 'faulty', 'tls-error'],
    ['a required client certificate', { code: 'ERR_SSL_TLSV13_ALERT_CERTIFICATE_REQUIRED' }, 'faulty', 'no-permission'],
  ];
  for (const [what, fields, kind, fault] of sockets) {
    it(`is ${fault ?? kind} for ${what}`, () => {
      const { result, why } = failureOfConnect(Object.assign(new Error('text'), fields));
      expect(result.kind).to.equal(kind);
      expect('fault' in result ? result.fault : undefined).to.equal(fault);
      expect(why).to.not.equal('');
    });
  }

  it('distinguishes a broken connection from a refused one', () => {
    expect(isResetByPeer(Object.assign(new Error('x'), { code: 'ECONNRESET', syscall: 'read' }))).to.equal(true);
    expect(isResetByPeer(Object.assign(new Error('x'), { code: 'ECONNRESET', syscall: 'connect' }))).to.equal(false);
    expect(isResetByPeer(new Error('x'))).to.equal(false);
  });

  const replies: readonly (readonly [code: string, kind: string, fault?: string])[] = [
    ['LOADING', 'loading'],
    ['NOAUTH', 'faulty', 'wrong-password'],
    ['WRONGPASS', 'faulty', 'wrong-password'],
    ['NOPERM', 'faulty', 'no-permission'],
    ['DENIED', 'faulty', 'no-permission'],
    ['ERR', 'faulty', 'other-engine'],
    ['BUSY', 'silent'],
    ['', 'silent'],
  ];
  for (const [code, kind, fault] of replies) {
    it(`is ${fault ?? kind} for the reply ${code || 'without a code'}`, () => {
      const { result } = failureOfReply('INFO', { kind: 'error', code, text: `${code} text` });
      expect(result.kind).to.equal(kind);
      expect('fault' in result ? result.fault : undefined).to.equal(fault);
    });
  }

  it('names the command that is forbidden', () => {
    const { result } = failureOfReply('INFO', { kind: 'error', code: 'NOPERM', text: 'NOPERM no' });
    expect('detail' in result && result.detail).to.include('INFO');
  });
});
