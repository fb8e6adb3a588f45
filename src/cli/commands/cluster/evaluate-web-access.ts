// Decides whether an address serves the clients of a web or application group. Its members have no identity on the wire,
// so they are recognized by their responses and certificates.

import { expiryOf } from '../../../config/checks/certificate-checks.js';
import type { WebResponse } from '../../../engines/http/web-client.js';
import type { Handshake } from '../../../host/preflight/survey.js';
import { fail, noResponse, SEE_TABLE, type Verdict } from './evaluate-access.js';

export interface WebAccess {
  /** The name or address that clients use. */
  readonly host: string;
  readonly path: string;
  /** Null without TLS, or if it failed. */
  readonly handshake: Handshake | null;
  readonly isVerified: boolean;
  /** Over several connections, since a load balancer may route each to a different member. */
  readonly responses: readonly WebResponse[];
  readonly members: readonly {
    readonly server: string;
    readonly handshake: Handshake | null;
    readonly response: WebResponse;
  }[];
  /** Undefined in an active-active group; null if no member is working as the leader. */
  readonly leader: string | null | undefined;
  readonly nowUnixMs: number;
}

type Page = Extract<WebResponse, { kind: 'page' }>;

export function evaluateWebAccess(access: WebAccess): readonly Verdict[] {
  const isRejected = access.isVerified && access.handshake?.isValidForName === false;
  return [
    ...evaluateTls(access),
    ...(isRejected ? [] : access.responses.map((each) => evaluateResponse(each, access))),
  ];
}

/** Sticky sessions show a client one member, but after a failure it meets the certificates of the others. */
function evaluateTls(access: WebAccess): readonly Verdict[] {
  const { handshake, members } = access;
  if (handshake === null) return [];
  if (!members.some((member) => member.handshake?.fingerprint === handshake.fingerprint))
    return [
      pass(`accepts ${handshake.protocol}, with a certificate that no member presents`),
      ...evaluateCertificate('its certificate', handshake, access),
    ];
  return [
    pass(`accepts ${handshake.protocol}, with the certificate of a member`),
    ...members.flatMap((member) =>
      evaluateCertificate(`the certificate of ${member.server}`, member.handshake, access),
    ),
  ];
}

function evaluateCertificate(subject: string, handshake: Handshake | null, access: WebAccess): readonly Verdict[] {
  const { host, nowUnixMs, isVerified } = access;
  if (handshake === null) return [{ result: 'unverified', text: `${subject} cannot be read`, hint: SEE_TABLE }];
  const result = isVerified ? 'fail' : 'warn';
  if (!handshake.isValidForName)
    return [{ result, text: `${subject} is not valid for ${host}`, hint: `add ${host} to its subjectAltName` }];
  const expiry = expiryOf(handshake.endUnixMs, nowUnixMs);
  if (expiry === null) return [];
  return [
    { result: handshake.endUnixMs < nowUnixMs ? result : 'warn', text: `${subject} ${expiry}`, hint: 'renew it' },
  ];
}

function evaluateResponse(response: WebResponse, access: WebAccess): Verdict {
  const { path, leader, members } = access;
  if (leader === null) return fail('the group has no working leader', SEE_TABLE);
  if (response.kind !== 'page') {
    const direct = members.find(({ server }) => server === leader)?.response;
    if (response.kind !== 'refused' && direct?.kind === response.kind) {
      const text = `neither this address nor the leader ${leader} responds to HTTP`;
      return { result: 'unverified', text, hint: 'give an https:// URL, or test with a client of the application' };
    }
    return response.kind === 'faulty' ? fail(response.detail, '') : noResponse(response.kind);
  }
  const text = `returns status ${response.status} for ${path}`;
  if (response.status >= 400) return fail(text, `check the URL, and ${SEE_TABLE}`);
  const alike = membersLike(response, access);
  if (alike.length === 0) {
    const result = members.every((member) => member.response.kind === 'page') ? 'fail' : 'unverified';
    return { result, text: `${text}, unlike any member reachable from this host`, hint: 'check the port, and --group' };
  }
  if (leader === undefined) return pass(`${text}, like ${alike.join(', ')}`);
  if (!alike.includes(leader))
    return { result: 'warn', text: `responds like the standby ${alike.join(', ')}`, hint: 'use it only for reading' };
  if (alike.length === 1) return pass(`responds like the leader ${leader}, and like no standby`);
  const hint = "give a URL whose page shows the member's name or role";
  return { result: 'unverified', text: `${text}, like both the leader and a standby`, hint };
}

/** A page may change with each request, and then only its status can be compared. */
function membersLike({ status, text }: Page, { members }: WebAccess): readonly string[] {
  const similar = members.flatMap(({ server, response }) =>
    response.kind === 'page' && response.status === status ? [{ server, isEqual: response.text === text }] : [],
  );
  const equal = similar.filter(({ isEqual }) => isEqual);
  return (equal.length > 0 ? equal : similar).map(({ server }) => server);
}

function pass(text: string): Verdict {
  return { result: 'pass', text, hint: '' };
}
