// Maps socket errors and Redis error replies to probe results and messages.

import type { Fault, ProbeResult, ServerReport } from '../../../../sentinel/index.js';
import { isTlsError } from '../../../net/tls/tls-error.js';
import { errorCode } from '../../../platform/errors.js';
import { tlsFault } from '../../contract/faults.js';
import type { ErrorReply } from './reply.js';

/** `result` is for the core; `why` completes a sentence that starts with the server's address. */
export interface Failure {
  readonly kind: 'failure';
  readonly result: Exclude<ProbeResult, ServerReport>;
  readonly why: string;
  /** The core treats the server as silent, but it did reply, so its process is not hung. */
  readonly isAnswer?: true;
}

/** No usable reply. */
export function silence(why: string): Failure {
  return { kind: 'failure', result: { kind: 'silent' }, why };
}

/** The server responds but cannot be supervised. The detail is truncated, because it may quote a long reply. */
export function faultyFailure(fault: Fault, answered: string): Failure {
  const detail = answered.length > MAX_DETAIL ? `${answered.slice(0, MAX_DETAIL)}...` : answered;
  return { kind: 'failure', result: { kind: 'faulty', fault, detail }, why: detail };
}

const MAX_DETAIL = 300;
const RESET = 'ECONNRESET';

/** Whether the peer accepted the connection and then closed it before it was usable. */
export function isResetByPeer(error: Error): boolean {
  return errorCode(error) === RESET && !('syscall' in error && error.syscall === 'connect');
}

/** Classifies any other connection error. */
export function failureOfConnect(error: Error): Failure {
  const code = errorCode(error);
  if (code === 'ECONNREFUSED' || code === RESET) {
    return { kind: 'failure', result: { kind: 'refused' }, why: `is not listening (${code})` };
  }
  if (code === 'EMFILE' || code === 'ENFILE')
    return faultyFailure('no-route', `cannot be probed, because this monitor has no free file descriptor (${code})`);
  if (code.includes('ALERT_CERTIFICATE_REQUIRED')) {
    return faultyFailure('no-permission', 'requires a client certificate');
  }
  if (isTlsError(error))
    return faultyFailure('tls-error', tlsFault(error)?.detail ?? `the TLS handshake failed (${code})`);
  return silence(`cannot be reached (${code || error.message})`);
}

/** Where the password is configured. */
const WHERE = 'groups[].auth in quorate.yaml';

/** Classifies an error reply to a command that every supervised server must support. */
export function failureOfReply(command: string, reply: ErrorReply): Failure {
  const answered = `answered ${command} with "${reply.text}"`;
  switch (reply.code) {
    case 'LOADING':
      return { kind: 'failure', result: { kind: 'loading' }, why: 'is still loading its data' };
    case 'NOAUTH':
      return faultyFailure('wrong-password', `requires a password: set ${WHERE}`);
    case 'WRONGPASS':
      return faultyFailure('wrong-password', `rejected the user name or password: correct ${WHERE}`);
    case 'NOPERM':
      return faultyFailure('no-permission', `does not permit ${command} to the configured user`);
    case 'DENIED':
      return faultyFailure('no-permission', 'is in protected mode: set bind and a password, or protected-mode no');
    case 'ERR':
      return faultyFailure('other-engine', answered);
    default:
      return { ...silence(answered), isAnswer: true };
  }
}
