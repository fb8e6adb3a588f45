// Runs a function in another time zone, such as `Europe/Berlin`.

export function inTimeZone<T>(zone: string, run: () => T): T {
  const own = process.env['TZ'];
  process.env['TZ'] = zone;
  try {
    return run();
  } finally {
    if (own === undefined) delete process.env['TZ'];
    else process.env['TZ'] = own;
  }
}
