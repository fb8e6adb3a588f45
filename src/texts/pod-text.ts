// What to tell the operator of a pod, where the advice for a host would not work.

import type { Note } from '../../sentinel/index.js';
import { splitAddress } from '../platform/endpoint/host-port.js';
import { AppError } from '../platform/errors.js';

export const POD_SECRET_HINT = 'undo the change of the Secret and delete the newer pods, or delete all pods at once';

/** Kubernetes starts whatever has stopped, so the operator can only find out what keeps it from that. */
export function podAdvice(pods: readonly string[], namespace: string): string {
  return `If this lasts, see: kubectl describe pod ${pods.join(' ')} --namespace ${namespace}`;
}

/** Null if the usual wording applies, as it always does outside a namespace. */
export function podNoteText(note: Note, namespace: string | undefined): string | null {
  if (namespace === undefined || note.kind !== 'monitorAbsent' || note.refusal !== undefined) return null;
  return `Monitor ${note.monitor} is unreachable. ${podAdvice([splitAddress(note.monitor).host], namespace)}`;
}

/** For a change that the next pod would undo. */
export function managedByHelm(): AppError {
  return new AppError(
    'E_NOT_ELIGIBLE',
    'the members, settings and secrets of this cluster come from its Helm release',
    {
      hint: 'Nothing was changed. Change the values with helm upgrade; see docs/guides/kubernetes.md',
    },
  );
}
