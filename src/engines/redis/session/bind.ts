// Reads and extends the value of Redis's `bind`, a list of addresses. Redis skips one with the prefix `-` if the host
// lacks it. An empty value means all addresses in Redis 6.2.

const WILDCARDS = { 4: ['*', '0.0.0.0'], 6: ['::*', '::'] };

function familyOf(entry: string): 4 | 6 {
  return entry.includes(':') ? 6 : 4;
}

export function addressesIn(bind: string): readonly string[] {
  return bind.split(' ').map((entry) => entry.replace(/^-/, ''));
}

/** Whether it has every address of the family of this one. */
export function hasWildcardFor(bind: string, address: string): boolean {
  return bind === '' || addressesIn(bind).some((each) => WILDCARDS[familyOf(address)].includes(each));
}

/** The addresses are optional, so that the server also starts before the network is up. */
export function withAddresses(bind: string, addresses: readonly string[]): string {
  const missing = addresses.filter((each) => !hasWildcardFor(bind, each) && !addressesIn(bind).includes(each));
  return [bind, ...new Set(missing.map((each) => `-${each}`))].join(' ');
}

/** A wildcard replaces the other addresses of its family, which would conflict with it. */
export function withWildcardsFor(bind: string, addresses: readonly string[]): string {
  return addresses.reduce((value, address) => {
    if (hasWildcardFor(value, address)) return value;
    const others = value.split(' ').filter((entry) => familyOf(entry) !== familyOf(address));
    return (familyOf(address) === 4 ? ['*', ...others] : [...others, '-::*']).join(' ');
  }, bind);
}
