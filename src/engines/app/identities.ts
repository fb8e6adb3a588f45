// Detects programs whose name, role or configuration fingerprint conflicts with that of other members.

import type { Concern, ProbeResult, ServerId } from '../../../sentinel/index.js';
import type { Home, Identity } from '../contract/engine-kind.js';
import type { MemberState } from '../member/member-state.js';

type Known = ReadonlyMap<ServerId, Identity>;

/** Returns a function that records each program's identity and adds any conflicts to its report. */
export function compareMembers(home: Home | undefined) {
  return (server: ServerId, state: MemberState, result: ProbeResult): ProbeResult => {
    if (home?.identities === undefined) return result;
    const { identities, group } = home;
    if (state.kind !== 'answered' || result.kind !== 'answered') {
      identities.delete(server);
      return result;
    }
    const own = { group, name: state.name, role: state.role, fingerprint: state.fingerprint };
    identities.set(server, own);
    const texts = [conflictOf(server, own, identities), fingerprintText(group, identities)];
    const concerns = texts.flatMap((text): Concern[] => (text === null ? [] : [{ word: null, text }]));
    return concerns.length === 0 ? result : { ...result, concerns: [...(result.concerns ?? []), ...concerns] };
  };
}

/** Describes the first conflict, if any. Names must be unique across all groups. */
export function conflictOf(server: ServerId, own: Identity, known: Known): string | null {
  for (const [other, { group, name, role }] of known) {
    if (other === server) continue;
    if (name !== undefined && name === own.name)
      return `${[server, other].toSorted().join(' and ')} both have the name ${name}: give each program a unique name`;
    if (group !== own.group || role === own.role) continue;
    const both = [roleText(server, own), roleText(other, { name, role })].toSorted().join(', but ');
    return `${both}: all members of the group ${group} must have the same role`;
  }
  return null;
}

function roleText(server: ServerId, { name, role }: Omit<Identity, 'group'>): string {
  return `${name ?? server} has ${role === undefined ? 'no role' : `the role ${role}`}`;
}

/** Keeps the note within the size of a message between monitors. */
const MAX_SHOWN = { files: 3, length: 3000 };

function fingerprintText(group: string, known: Known): string | null {
  const members = [...known]
    .filter(([, each]) => each.group === group)
    .map(([server, { fingerprint = {} }]) => ({ server, hashes: new Map(Object.entries(fingerprint)) }));
  const files = [...new Set(members.flatMap(({ hashes }) => [...hashes.keys()]))]
    .filter((file) => new Set(members.map(({ hashes }) => hashes.get(file))).size > 1)
    .toSorted();
  if (files.length === 0) return null;
  const shown = files.slice(0, MAX_SHOWN.files).map((file) => {
    const versions = members.map(({ server, hashes }) => `${server} has ${hashes.get(file) ?? 'none'}`);
    return `${file} (${versions.toSorted().join(', ')})`;
  });
  const more = files.length > shown.length ? ` and ${files.length - shown.length} more` : '';
  return `The members differ in ${shown.join(', ').slice(0, MAX_SHOWN.length)}${more}. Make them equal and restart the programs`;
}
