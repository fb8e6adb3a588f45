// What to tell the operator of a pod, where the advice for a host would not work.

import { AppError } from '../platform/errors.js';

export const POD_SECRET_HINT = 'undo the change of the Secret and delete the newer pods, or delete all pods at once';

/** Kubernetes starts whatever has stopped, so the operator can only find out what keeps it from that. */
export function podAdvice(pods: readonly string[], namespace: string): string {
  return `If this lasts, see: kubectl describe pod ${pods.join(' ')} --namespace ${namespace}`;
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
