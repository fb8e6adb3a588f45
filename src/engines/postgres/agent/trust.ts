// Restricts the agent to the members in root's configuration file. A server executes whatever it copies, so the
// unprivileged monitor must not be able to choose another source.

import type { Concern, ServerId } from '../../../../sentinel/index.js';
import { splitAddress } from '../../../platform/endpoint/host-port.js';
import type { GroupNote } from '../../contract/engine.js';

export type Listed = Pick<GroupNote, 'servers' | 'voters'>;

export function trustedPart(reported: GroupNote, listed: Listed): GroupNote {
  const isListed = (server: ServerId | null): boolean => server !== null && listed.servers.includes(server);
  const hosts = [...listed.servers, ...listed.voters].map(hostIn);
  return {
    ...reported,
    servers: reported.servers.filter(isListed),
    voters: reported.voters.filter((voter) => hosts.includes(hostIn(voter))),
    master: isListed(reported.master) ? reported.master : null,
  };
}

/** Also rejects the local server as a source, because the monitor could listen on its port. */
export function requireTrusted(master: ServerId, local: ServerId, listed: Listed): void {
  if (master === local) throw new Error('cannot follow itself');
  if (!listed.servers.includes(master)) throw new Error(`does not accept ${master}. ${remedy(local)}`);
}

/** Advice for root about unlisted members; null if there are none. */
export function unlistedConcern(reported: GroupNote, local: ServerId, listed: Listed): Concern | null {
  const { servers, voters } = trustedPart(reported, listed);
  const unlisted = [
    ...reported.servers.filter((server) => !servers.includes(server)),
    ...reported.voters.filter((voter) => !voters.includes(voter)),
  ];
  if (unlisted.length === 0) return null;
  const hosts = [...new Set(unlisted.map(hostIn))].slice(0, MAX_NAMED).join(', ');
  return { word: null, text: `The agent of ${local} does not accept the member ${hosts}. ${remedy(local)}` };
}

const MAX_NAMED = 5;

function remedy(local: ServerId): string {
  return `As root on ${hostIn(local)}, run ts config pull, or add it to members.yaml or quorate.yaml (peers, and servers unless it is an arbiter)`;
}

function hostIn(member: string): string {
  return splitAddress(member).host;
}
