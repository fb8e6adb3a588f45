// The wording of the notes about a server that runs but does not respond.

import type { Activity, Note } from '../../sentinel/index.js';

export function busyText(note: Extract<Note, { readonly kind: 'masterBusy' | 'serverSuspended' }>): string {
  if (note.kind === 'masterBusy')
    return `The master ${note.master} ${ACTIVITIES[note.activity] ?? 'is running but does not respond'}. ${REASONS[note.why]}`;
  const start = `Quorate has suspended the process of ${note.server}, because nothing else could stop its writes.`;
  return note.isReplaced
    ? `${start} It has been replaced, and may hold writes that the master does not have. To save them in lost and found, stop its clients, then send it SIGCONT. To discard them, send it SIGKILL.`
    : `${start} It continues when its monitor regains the lease.`;
}

const ACTIVITIES: Readonly<Partial<Record<Activity, string>>> = {
  saving: 'is saving its data, and responds when it has finished',
  'shutting-down': 'is saving its data before it exits',
  loading: 'is loading its data, and responds when it has finished',
  'slow-command': 'is running a slow command, and responds when it has finished',
};

const REASONS = {
  'no-successor': 'No replica can take over. Wait: killing the master would lose the writes that it has not saved.',
  'busy-again':
    'The previous master was busy too, so the next failover waits for reboot_after. Once the master responds, SLOWLOG GET shows the command. To replace the master now: ts failover.',
  'needs-kill':
    'The packet filter cannot stop it, and it is not killed during a save, while it has writes that no replica has, or with allow_kill: false. To suspend and replace it: ts failover.',
} as const;
