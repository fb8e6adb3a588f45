import type { Fault, ProbeResult, ServerReport } from '../../../../sentinel/index.js';
import { isTlsError } from '../../../net/tls/tls-error.js';
import { errorCode } from '../../../platform/errors.js';
import { tlsFault } from '../../contract/faults.js';
import type { ErrorReply } from './reply.js';

/** Why a server could not be used: for the core, and as the rest of a sentence that begins with its address. */
export interface Failure {
  readonly kind: 'failure';
  readonly result: Exclude<ProbeResult, ServerReport>;
  readonly why: string;
  /** The core treats the server as silent, but it has answered, so its process does not hang. */
  readonly isAnswer?: true;
}

/** No answer, or none that counts as one. */
export function silence(why: string): Failure {
  return { kind: 'failure', result: { kind: 'silent' }, why };
}

/** Something answers, but cannot be supervised. The detail may quote the answer, which can have any length. */
export function faultyFailure(fault: Fault, answered: string): Failure {
  const detail = answered.length > MAX_DETAIL ? `${answered.slice(0, MAX_DETAIL)}...` : answered;
  return { kind: 'failure', result: { kind: 'faulty', fault, detail }, why: detail };
}

const MAX_DETAIL = 300;
const RESET = 'ECONNRESET';

/** Whether the other side accepted the connection and closed it again before it was of use. */
export function isCutOff(error: Error): boolean {
  return errorCode(error) === RESET && !('syscall' in error && error.syscall === 'connect');
}

/** Explains any other error of a socket that did not connect. */
export function failureOfConnect(error: Error): Failure {
  const code = errorCode(error);
  if (code === 'ECONNREFUSED' || code === RESET) {
    return { kind: 'failure', result: { kind: 'refused' }, why: `does not listen (${code})` };
  }
  if (code.includes('ALERT_CERTIFICATE_REQUIRED')) {
    return faultyFailure('no-permission', 'asks for a client certificate');
  }
  if (isTlsError(error))
    return faultyFailure('tls-error', tlsFault(error)?.detail ?? `the TLS handshake fails (${code})`);
  return silence(`cannot be reached (${code || error.message})`);
}

/** The setting that has the password. */
const WHERE = 'groups[].auth in quorate.yaml';

/** Reads the error reply to a command that every supervised server must answer. */
export function failureOfReply(command: string, reply: ErrorReply): Failure {
  const answered = `answered ${command} with "${reply.text}"`;
  switch (reply.code) {
    case 'LOADING':
      return { kind: 'failure', result: { kind: 'loading' }, why: 'is still loading its data' };
    case 'NOAUTH':
      return faultyFailure('wrong-password', `asks for a password: set ${WHERE}`);
    case 'WRONGPASS':
      return faultyFailure('wrong-password', `refused the user or the password: correct ${WHERE}`);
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
