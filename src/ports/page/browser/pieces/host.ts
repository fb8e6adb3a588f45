/** The host in `10.0.0.5:26379` or `[fd00::5]:26379`. */
export function hostOf(id: string): string {
  return id.replace(/:\d+$/, '').replace(/^\[|\]$/g, '');
}
