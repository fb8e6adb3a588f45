/** A correct vrrp_instance with additional lines. */
export function instanceWith(...lines: string[]): string {
  return [
    'vrrp_instance V {',
    'interface eth0',
    'virtual_router_id 51',
    'virtual_ipaddress {',
    '10.0.0.9',
    '}',
    ...lines,
    '}',
    '',
  ].join('\n');
}

/** A block with these lines, after this text. */
export function block(header: string, ...lines: string[]): string {
  return [`${header} {`, ...lines, '}', ''].join('\n');
}

/** The same instance with another name and another id. */
export function named(name: string, id: number, ...lines: string[]): string {
  return instanceWith(...lines)
    .replace('instance V', `instance ${name}`)
    .replace(' 51', ` ${id}`);
}

/** A track file that instances can use. */
export const TRACK_FILE = block('vrrp_track_file T', 'file /nowhere/t');
/** Two instances for a group. */
export const PAIR = named('A', 1) + named('B', 2);
