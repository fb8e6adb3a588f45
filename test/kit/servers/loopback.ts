let given = 0;

/**
 * A new address in 127.0.0.0/8. So all servers of a test can listen on the usual port, and test runs at the same time
 * do not disturb each other. After 254 addresses the first comes again; its test has ended long before.
 */
export function freshHost(): string {
  given = (given % 254) + 1;
  return `127.${64 + (process.pid % 128)}.${(process.pid >> 7) % 256}.${given}`;
}
