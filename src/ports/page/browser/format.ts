// Formats ages and addresses for the page.

const UNITS = [
  { name: 'day', seconds: 86_400 },
  { name: 'hour', seconds: 3600 },
  { name: 'minute', seconds: 60 },
  { name: 'second', seconds: 1 },
] as const;

/** An age in its largest unit: `1 second`, `14 minutes`, `3 hours`. */
export function ageText(ms: number): string {
  const seconds = Math.max(0, Math.floor(ms / 1000));
  const unit = UNITS.find((each) => seconds >= each.seconds) ?? UNITS[3];
  const count = Math.floor(seconds / unit.seconds);
  return `${count} ${unit.name}${count === 1 ? '' : 's'}`;
}

/** Extracts the host from `10.0.0.5:26379` or `[fd00::5]:26379`. */
export function hostOf(id: string): string {
  return id.replace(/:\d+$/, '').replace(/^\[|\]$/g, '');
}
