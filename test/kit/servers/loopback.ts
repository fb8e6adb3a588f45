// Hands out loopback addresses, so that all servers can use their standard ports and concurrent test runs do not
// collide.

let given = 0;

/** Wraps around after 254 addresses, by which time the first one's test has long finished. */
export function freshHost(): string {
  given = (given % 254) + 1;
  return `127.${64 + (process.pid % 128)}.${(process.pid >> 7) % 256}.${given}`;
}
