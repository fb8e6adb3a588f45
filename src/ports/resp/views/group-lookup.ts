import { error, type Reply } from '../../../net/resp-codec/reply.js';
import type { Context } from '../context/context.js';
import type { GroupView, SettledView } from './instance-view.js';

export const NO_SUCH_MASTER: Reply = error('ERR No such master with that name');

/** A group whose first table is not written yet. */
export const NO_MASTER_YET: Reply = error(
  'ERR No master of this group is known yet: a majority of the monitors must run, and reach one server that is a master',
);

/** Null for an unknown group. */
export function groupView({ supervisor, unixNowMs }: Context, group: string): GroupView | null {
  const snapshot = supervisor.snapshot(group);
  const settings = supervisor.settings(group);
  if (snapshot === undefined || settings === undefined) return null;
  const now = unixNowMs();
  return { snapshot, settings, unixNowMs: now, upMs: now - supervisor.startedUnixMs };
}

/**
 * Null while the group has no master. Shows the master that clients are sent to, so a new one as soon as it takes
 * writes: some libraries find it by SENTINEL MASTERS.
 */
export function settled(view: GroupView): SettledView | null {
  const { clientMaster, servers } = view.snapshot;
  const master = servers.find(({ server }) => server === clientMaster);
  return master === undefined ? null : { ...view, master };
}
