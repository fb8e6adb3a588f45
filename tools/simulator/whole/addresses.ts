// Simulated hosts have the addresses 10.0.0.N, and are known to the models by N.

export function addressOf(n: number): string {
  return `10.0.0.${n}`;
}

/** `address` may have a port. Throws RangeError for an address outside the simulation. */
export function hostNumberOf(address: string): number {
  const [, octet] = /^10\.0\.0\.(\d+)(?::\d+)?$/.exec(address) ?? [];
  if (octet === undefined) throw new RangeError(`${address} is not an address of the simulation`);
  return Number(octet);
}
