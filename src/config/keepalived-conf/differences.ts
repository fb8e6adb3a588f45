// Names each line of a keepalived.conf that has no equivalent in quorate.yaml. A keyword is reported unless it is known
// to be converted, or to concern only the VRRP protocol. Values are not repeated, because they may be passwords.

import { validate, type Document, type Node, type Position } from 'keepalived-conf';

export interface Difference {
  readonly at: Position;
  readonly text: string;
}

/** The keywords that are converted, by the block that contains them. */
const CONVERTED = new Map([
  ['', /^(?:global_defs|vrrp_(?:instance|script|sync_group))$/],
  ['global_defs', /^(?:router_id|lvs_id)$/],
  ['vrrp_script', /^(?:script|interval|timeout|init_fail)$/],
  ['vrrp_sync_group', /^(?:group|track_script)$/],
  [
    'vrrp_instance',
    /^(?:state|nopreempt|interface|(?:unicast|mcast)_src_ip|unicast_peer|virtual_ipaddress(?:_excluded)?|track_script)$/,
  ],
]);

const PROTOCOL_ONLY =
  /^(?:vrrp_)?(?:virtual_router_id|version|authentication|accept|check_unicast_src|skip_check_adv_addr|mcast_group[46])$/;

const NO_WEIGHTS = 'a host whose check fails never has the address, even if all checks fail';

/** The first match wins. */
const ADVICE: readonly (readonly [keyword: RegExp, advice: string])[] = [
  [/^(?:priority|preempt)/, 'put servers in order of preference. The address returns only with ts switchover'],
  [/^(?:advert_int|fall)$|down_timer/, 'a failure must last for down_after, 5s by default, unless the port is closed'],
  [/^rise$/, 'one successful check makes a host eligible, but does not move the address back'],
  [/^weight$/, NO_WEIGHTS],
  [/^smtp_|email/, 'add a receiver of type mail (docs/guides/notifications.md)'],
  [
    /notify/,
    'to be informed, add a receiver of type program. To promote or stop a service, use its engine or engine: command',
  ],
  [/user$|script_security/, 'checks run as the user quorate'],
  [/garp|gna_/, 'addresses are announced on a fixed schedule'],
  [/track_process$/, 'the port of the service is checked instead'],
  [/track_interface$/, 'the interfaces of the virtual addresses are tracked. Test any other in check.command'],
  [/track_file$/, 'test it in check.command'],
  [/^virtual_server/, 'Quorate does not balance load. Use HAProxy, or keep keepalived for IPVS alone'],
  [/vmac|ipvlan/, 'the address uses the MAC address of its host'],
  [/^virtual_r(?:outes|ules)$/, 'set them in address_hooks (docs/guides/virtual-address.md)'],
  [/^static_/, 'move it to the network configuration of the host'],
];

/** Returns `FILE:LINE: text` for these differences and all others, in the order of the lines. */
export function differencesIn(document: Document, found: readonly Difference[]): readonly string[] {
  const invalid = [...document.problems, ...validate(document).filter(({ severity }) => severity === 'error')];
  const lines = [
    ...found,
    ...invalid.map(({ at, what, hint }) => ({ at, text: `${what}; ${hint}` })),
    ...unconverted(document.nodes, ''),
  ]
    .toSorted((a, b) => a.at.file.localeCompare(b.at.file) || a.at.line - b.at.line)
    .map(({ at, text }) => `${at.file}:${at.line}: ${text}.`);
  return [...new Set(lines)];
}

function unconverted(nodes: readonly Node[], parent: string): readonly Difference[] {
  return nodes.flatMap((node): readonly Difference[] => {
    if (node.kind === 'trivia') return [];
    const omit = (what: string, why: string) => [{ at: node.at, text: `${what} is not converted: ${why}` }];
    if (node.kind === 'verbatim') {
      if (node.reason === 'definition') return [];
      return omit('this line', node.reason === 'inactive' ? 'it is for another host' : 'expand it by hand');
    }
    const { values, included } = node.kind === 'block' ? node.header : node;
    const [keyword, ...words] = values;
    if (keyword === undefined || included.length > 0)
      return included.flatMap((each) => unconverted(each.nodes, parent));
    if (keyword.startsWith('include')) return omit(keyword, 'only * and ? in the file name are expanded');
    if (parent === 'track_script') return words.length > 0 ? omit('weight', NO_WEIGHTS) : [];
    if (parent.startsWith('virtual_ipaddress')) {
      const options = words.filter((word, index) => word !== 'dev' && words[index - 1] !== 'dev');
      return options.length > 0 ? omit(options.join(' '), 'an address has only a prefix and an interface') : [];
    }
    if (CONVERTED.get(parent)?.test(keyword) !== false)
      return node.kind === 'block' ? unconverted(node.children, keyword) : [];
    if (PROTOCOL_ONLY.test(keyword)) return [];
    return omit(keyword, ADVICE.find(([pattern]) => pattern.test(keyword))?.[1] ?? 'Quorate has no equivalent');
  });
}
