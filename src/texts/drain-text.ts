/** Who has drained a host, and why; follows "is". */
export function drainText({ id, owner, reason, since }: Record<'id' | 'owner' | 'reason' | 'since', string>): string {
  return `drained by ${owner} since ${since} (drain ${id}${reason === '' ? '' : `: ${reason}`})`;
}
