// Valid and invalid configurations, shared by the unit tests and the test against a real keepalived.

/** A valid vrrp_instance with additional lines. */
export function instanceWith(...lines: string[]): string {
  const required = ['interface eth0', 'virtual_router_id 51', 'virtual_ipaddress {', '10.0.0.9', '}'];
  return block('vrrp_instance V', ...required, ...lines);
}

export function block(header: string, ...lines: string[]): string {
  return [`${header} {`, ...lines, '}', ''].join('\n');
}

/** The same instance with another name and router ID. */
function named(name: string, id: number, ...lines: string[]): string {
  return instanceWith(...lines)
    .replace('instance V', `instance ${name}`)
    .replace(' 51', ` ${id}`);
}

/** A track file that instances can use. */
const TRACK_FILE = block('vrrp_track_file T', 'file /nowhere/t');
/** Two instances for a group. */
const PAIR = named('A', 1) + named('B', 2);

/** Files that `keepalived -t` accepts on a host with eth0. The validator must report no errors for them. */
export const ACCEPTED: readonly string[] = [
  '',
  '# nothing\n',
  instanceWith(),
  ...[
    'state MASTER',
    'state BACKUP',
    'priority +100',
    'priority " 100"',
    'priority 255',
    'priority 100 more',
    'advert_int 1.0',
    'advert_int 41',
    'smtp_alert',
    'smtp_alert off',
    'debug 4',
    'unicast_fault_no_peer',
    'garp_lower_prio_repeat 0',
  ].map((line) => instanceWith(line)),
  instanceWith('version 3', 'advert_int .5'),
  instanceWith('version 3', 'advert_int 40.95'),
  instanceWith('state MASTER', 'authentication {', 'auth_type AH', 'auth_pass a', '}'),
  instanceWith('nopreempt', 'state BACKUP'),
  instanceWith(`notify "/nowhere/n 'a b' c"`),
  instanceWith('nopreempt', 'preempt', 'state MASTER'),
  instanceWith('preempt_delay 0', 'nopreempt', 'state BACKUP'),
  instanceWith('unicast_src_ip 10.0.0.1', 'unicast_peer', '{', '10.0.0.2', '10.0.0.3 min_ttl 255 max_ttl 255', '}'),
  instanceWith('authentication {', 'auth_type PASS', 'auth_pass 12345678', '}'),
  instanceWith('authentication {', 'auth_type AH', 'auth_pass a', '}'),
  instanceWith('authentication {', 'auth_pass a', '}'),
  instanceWith('virtual_ipaddress_excluded {', 'fd00::1/128', '}'),
  instanceWith(
    'virtual_ipaddress {',
    '10.0.0.5/24 brd 10.0.0.255 dev eth0 scope link label eth0:1',
    '10.0.0.6/ home no_track',
    '}',
  ),
  instanceWith('virtual_ipaddress { 10.0.0.7 }'),
  instanceWith('virtual_ipaddress { 10.0.0.7 } priority 3'),
  instanceWith('virtual_ipaddress {', '}'),
  instanceWith('@^here state BACKUP', '@here state NONSENSE'),
  instanceWith().replace('10.0.0.9', 'fd00::9/128'),
  `$ID=51\n${instanceWith().replace(' 51', ' ${ID}')}`,
  TRACK_FILE + instanceWith('track_file {', 'T', '}'),
  TRACK_FILE + instanceWith('track_file {', 'T weight -254 reverse', '}'),
  block('track_file T', 'file /nowhere/t', 'weight 0 reverse', 'init_file -3 overwrite'),
  block('vrrp_track_process P', 'process redis-server', 'quorum 2', 'quorum_max 2', 'delay 0.5') +
    instanceWith('track_process {', 'P weight 254', '}'),
  block(
    'vrrp_script S',
    'script "/nowhere/s a b"',
    'interval 4294',
    'weight -253 reverse',
    'rise 2',
    'fall 3',
    'init_fail',
  ),
  block('vrrp_sync_group G', 'group {', 'A B', '}') + PAIR,
  named('A', 1, 'unicast_peer {', '10.0.0.2', '}') + named('B', 1, 'unicast_peer {', '10.0.0.3', '}'),
  named('A', 1) + named('B', 1).replace('10.0.0.9', 'fd00::9'),
  block(
    'global_defs',
    'notification_email {',
    'a@b.c d@e.f',
    '}',
    'smtp_server 10.0.0.1 25',
    'smtp_connect_timeout 4294',
    'router_id "a b"',
  ),
  block('global_defs', 'notification_email { a@b.c', 'd@e.f }', 'smtp_helo_name', 'vrrp_version 3') +
    instanceWith('advert_int 0.1'),
  block('static_ipaddress', '10.0.0.3/24 dev eth0 scope global', 'fd00::5 dev eth0'),
  '$A= global_defs { \\\n router_id y \\\n }\n\n$A\n',
  'global_defs {\n~LST(X,a,b) router_id $X\n}\n',
];

/** Files that `keepalived -t` rejects for an error in an instance, with the validator's message. */
export const REFUSED_INSTANCES: readonly (readonly [text: string, message: string])[] = [
  [instanceWith('state backup'), "k:7:1: error: state is 'backup'; expected MASTER or BACKUP"],
  [instanceWith('state'), 'k:7:1: error: state has no value; add one after the keyword'],
  [
    instanceWith('state MASTER', 'state BACKUP'),
    'k:8:1: error: state is set twice; remove one: keepalived uses the first',
  ],
  [instanceWith('virtual_router_id 0'), "k:7:1: error: virtual_router_id is '0'; expected an integer from 1 to 255"],
  [
    instanceWith('virtual_router_id 256'),
    "k:7:1: error: virtual_router_id is '256'; expected an integer from 1 to 255",
  ],
  [
    instanceWith('virtual_router_id 12a'),
    "k:7:1: error: virtual_router_id is '12a'; expected an integer from 1 to 255",
  ],
  [instanceWith('priority 0x10'), "k:7:1: error: priority is '0x10'; expected an integer from 1 to 255"],
  [instanceWith('priority 1.5'), "k:7:1: error: priority is '1.5'; expected an integer from 1 to 255"],
  [instanceWith('priority ""'), "k:7:1: error: priority is ''; expected an integer from 1 to 255"],
  [instanceWith('priority 100 {', '}'), 'k:7:1: error: priority takes no braces; put the value on the same line'],
  [instanceWith('advert_int 0'), "k:7:1: error: advert_int is '0'; expected a number from 0.01 to 255"],
  [instanceWith('advert_int 1e1'), "k:7:1: error: advert_int is '1e1'; expected a number from 0.01 to 255"],
  [instanceWith('advert_int 0.5'), 'k:7:1: error: advert_int is 0.5 in VRRP 2; use whole seconds, or version 3'],
  [
    instanceWith('version 3', 'advert_int 41'),
    'k:8:1: error: advert_int is 41 in VRRP 3; use hundredths of a second, up to 40.95',
  ],
  [
    instanceWith('version 3', 'advert_int 0.015'),
    'k:8:1: error: advert_int is 0.015 in VRRP 3; use hundredths of a second, up to 40.95',
  ],
  [instanceWith('version 4'), "k:7:1: error: version is '4'; expected an integer from 2 to 3"],
  [
    instanceWith('state MASTER', 'nopreempt'),
    'k:8:1: error: nopreempt has no effect with state MASTER; use state BACKUP on every host',
  ],
  [
    instanceWith('priority 255', 'nopreempt'),
    'k:8:1: error: nopreempt has no effect with priority 255; use priority 254 or less',
  ],
  [
    instanceWith('state MASTER', 'preempt_delay 1'),
    'k:8:1: error: preempt_delay has no effect with state MASTER; use state BACKUP on every host',
  ],
  [
    instanceWith('preempt_delay 1', 'nopreempt'),
    'k:7:1: error: preempt_delay has no effect with nopreempt; remove one of them',
  ],
  [instanceWith('preempt_delay 1001'), "k:7:1: error: preempt_delay is '1001'; expected a number from 0 to 1000"],
  [
    instanceWith('unicast_peer {', '}'),
    'k:7:1: error: unicast_peer is empty; list all other hosts, as in unicast_peer { 10.0.0.6 }',
  ],
  [
    instanceWith('unicast_peer {', 'ts06', '}'),
    "k:8:1: error: unicast_peer contains 'ts06'; expected the IP address of another host, such as 10.0.0.6",
  ],
  [
    instanceWith('unicast_peer {', '10.0.0.5 ttl 3', '}'),
    "k:8:1: error: unicast_peer has the unknown option 'ttl'; expected min_ttl or max_ttl",
  ],
  [
    instanceWith('unicast_peer {', '10.0.0.5 min_ttl 256', '}'),
    "k:8:1: error: unicast_peer option min_ttl is '256'; expected an integer from 0 to 255",
  ],
  [
    instanceWith('unicast_peer x {', '10.0.0.5', '}'),
    'k:7:1: error: unicast_peer has words before its brace; expected unicast_peer { ... }',
  ],
  [
    instanceWith('unicast_peer {', 'fd00::1', '}'),
    'k:7:1: error: unicast_peer contains fd00::1, which is not in the same family as 10.0.0.9;',
  ],
  [
    instanceWith('unicast_src_ip 10.0.0.300'),
    "k:7:1: error: unicast_src_ip is '10.0.0.300'; expected an IPv4 or IPv6 address, such as 10.0.0.5",
  ],
  [instanceWith('unicast_src_ip 10.0.0.3'), 'k:7:1: error: unicast_src_ip has no effect without unicast_peer;'],
  [instanceWith('unicast_ttl 3'), 'k:7:1: error: unicast_ttl has no effect without unicast_peer;'],
  [
    instanceWith('authentication {', 'auth_type MD5', 'auth_pass x', '}'),
    "k:8:1: error: auth_type is 'MD5'; expected PASS or AH",
  ],
  [
    instanceWith('authentication {', 'auth_type PASS', '}'),
    'k:7:1: error: authentication has no auth_pass; add auth_pass PASSWORD (at most 8 bytes)',
  ],
  [
    instanceWith('authentication {', 'auth_type PASS', 'auth_pass 123456789', '}'),
    'k:7:1: error: auth_pass is longer than 8 bytes;',
  ],
  [
    instanceWith('version 3', 'authentication {', 'auth_type PASS', 'auth_pass x', '}'),
    'k:8:1: error: VRRP 3 does not support authentication;',
  ],
  [
    instanceWith('priority 9', 'state MASTER', 'authentication {', 'auth_type AH', 'auth_pass x', '}'),
    'k:9:1: error: auth_type AH cannot be used with state MASTER;',
  ],
  [
    instanceWith('authentication {', 'auth_typ PASS', '}'),
    "k:8:1: error: authentication has the unknown keyword 'auth_typ'; see keepalived.conf(5)",
  ],
  [
    instanceWith('track_file {', 'T', '}') + TRACK_FILE,
    "k:7:1: error: track_file refers to 'T', which is not defined; define it before this block: vrrp_track_file T { ... }",
  ],
  [instanceWith('track_script {', 'S', '}'), "k:7:1: error: track_script refers to 'S', which is not defined;"],
  [instanceWith('track_process {', 'P', '}'), "k:7:1: error: track_process refers to 'P', which is not defined;"],
  [
    TRACK_FILE + instanceWith('track_file {', 'T weight 255', '}'),
    "k:11:1: error: track_file weight for 'T' is '255'; expected an integer from -254 to 254",
  ],
  [
    TRACK_FILE + instanceWith('track_file {', 'T heavy', '}'),
    "k:11:1: error: track_file has the unknown option 'heavy' after 'T'; expected weight N or nothing",
  ],
  [
    instanceWith('virtual_ipaddress {', '10.0.0.3/33', '}'),
    "k:8:1: error: virtual_ipaddress contains '10.0.0.3/33', whose prefix is '33'; expected an integer from 0 to 32",
  ],
  [instanceWith('virtual_ipaddress {', '010.0.0.3', '}'), "k:8:1: error: virtual_ipaddress contains '010.0.0.3';"],
  [instanceWith('virtual_ipaddress {', "'10.0.0.3'", '}'), "k:8:1: error: virtual_ipaddress contains ''10.0.0.3'';"],
  [
    instanceWith('virtual_ipaddress {', '10.0.0.3 via eth0', '}'),
    "k:8:1: error: virtual_ipaddress has the unknown option 'via';",
  ],
  [
    instanceWith('virtual_ipaddress {', '10.0.0.3 dev', '}'),
    "k:8:1: error: virtual_ipaddress has the option 'dev' without a value; add a value",
  ],
  [
    instanceWith('virtual_ipaddress {', '10.0.0.3 dev eth0 dev eth0', '}'),
    "k:8:1: error: virtual_ipaddress has the option 'dev' twice; remove the duplicate",
  ],
  [
    instanceWith('virtual_ipaddress {', '10.0.0.3 scope wide', '}'),
    "k:8:1: error: virtual_ipaddress has the scope 'wide'; expected one of site, link, host, nowhere, global",
  ],
  [
    instanceWith('virtual_ipaddress {', 'fd00::3', '}'),
    'k:4:1: error: virtual_ipaddress contains fd00::3, which is not in the same family as 10.0.0.9;',
  ],
  [
    instanceWith('virtual_ipaddress 10.0.0.3'),
    'k:7:1: error: virtual_ipaddress has no braces; expected virtual_ipaddress { ... }',
  ],
  [
    instanceWith('smtp_alert TRUE'),
    "k:7:1: error: smtp_alert is 'TRUE'; expected one of on, true, yes, off, false, no",
  ],
  [
    instanceWith('notify /nowhere/a', 'notify /nowhere/b'),
    'k:8:1: error: notify is set twice; remove one: keepalived uses the first',
  ],
  [
    instanceWith('notify_master'),
    'k:7:1: error: notify_master has no value; expected the path of a program, in double quotes if it has arguments',
  ],
  [instanceWith('notify "/nowhere/n a\'b"'), 'k:7:1: error: notify has an unclosed single quote;'],
  [instanceWith('garp_master_repeat 0'), "k:7:1: error: garp_master_repeat is '0';"],
  [instanceWith().replace('interface eth0\n', ''), 'k:1:1: error: interface is missing; add interface NAME'],
  [
    instanceWith().replace('virtual_router_id 51\n', ''),
    'k:1:1: error: virtual_router_id is missing; add virtual_router_id N (1 to 255, the same on all hosts)',
  ],
  [
    instanceWith().replace('10.0.0.9\n', ''),
    'k:4:1: error: virtual_ipaddress is missing or empty; expected virtual_ipaddress { 10.0.0.100/32 }',
  ],
  [
    instanceWith().replace('_instance V', '_instance'),
    'k:1:1: error: vrrp_instance has no name; expected vrrp_instance NAME {',
  ],
  [
    instanceWith().replace('_instance V', '_instance V W'),
    'k:1:1: error: vrrp_instance has a name of more than one word; expected vrrp_instance NAME {',
  ],
  [
    instanceWith().replace('_instance V {', '_instance V'),
    "k:1:1: error: vrrp_instance has no '{'; put the brace on the same line or the next",
  ],
  [instanceWith() + instanceWith(), 'k:8:1: error: vrrp_instance V is defined twice; names must be unique'],
  [
    named('A', 1) + named('B', 1),
    'k:10:1: error: virtual_router_id 1 is also used by A on the same interface; use a unique ID for each instance on an interface',
  ],
  [
    named('A', 1, 'unicast_peer {', '10.0.0.2', '}') + named('B', 1, 'unicast_peer {', '10.0.0.2', '}'),
    'error: virtual_router_id 1 is also used by A',
  ],
];

/** Files that `keepalived -t` rejects for an error outside an instance, with the validator's message. */
export const REFUSED_BLOCKS: readonly (readonly [text: string, message: string])[] = [
  [
    block('vrrp_sync_group G', 'group {', 'A', '}') + PAIR,
    'k:2:1: error: the group has fewer than two instances; specify at least two',
  ],
  [
    block('vrrp_sync_group G', 'group {', 'A C', '}') + PAIR,
    "k:2:1: error: there is no vrrp_instance 'C'; list only instances defined in this file",
  ],
  [
    block('vrrp_sync_group G', 'group {', 'A A', '}') + PAIR,
    "k:2:1: error: 'A' is already in a group; list each instance only once",
  ],
  [block('vrrp_track_file T'), 'k:1:1: error: file is missing; add file /path/to/file'],
  [
    block('vrrp_track_file T', 'file /a', 'weight 255'),
    "k:3:1: error: weight is '255'; expected an integer from -254 to 254",
  ],
  [
    block('vrrp_track_file T', 'file /a', 'weight'),
    'k:3:1: error: weight has no value; expected an integer from -254 to 254',
  ],
  [block('vrrp_track_file T', 'file /a', 'file /b'), 'k:3:1: error: file is set twice;'],
  [
    block('vrrp_track_file T', 'file /a', 'init_file x'),
    "k:3:1: error: init_file has the unknown option 'x'; expected an integer, overwrite, or both",
  ],
  [block('vrrp_track_process P'), 'k:1:1: error: process is missing; add process NAME'],
  [block('vrrp_track_process P', 'process'), 'k:2:1: error: process has no value; expected process NAME'],
  [
    block('vrrp_track_process P', 'process a', 'quorum 2', 'quorum_max 1'),
    'k:4:1: error: quorum_max is 1, less than the quorum of 2; expected at least 2',
  ],
  [block('vrrp_track_process P', 'process a', 'delay 0'), "k:3:1: error: delay is '0';"],
  [block('vrrp_script S'), 'k:1:1: error: script is missing; add script "/path/to/program arguments"'],
  [
    block('vrrp_script S', 'script /nowhere/s', 'interval 0'),
    "k:3:1: error: interval is '0'; expected an integer from 1 to 4294",
  ],
  [
    block('vrrp_script S', 'script /nowhere/s', 'weight 254'),
    "k:3:1: error: weight is '254'; expected an integer from -253 to 253",
  ],
  [
    block('vrrp_script S', 'script /nowhere/s', 'weight 3 back'),
    "k:3:1: error: weight has the unknown option 'back'; expected reverse or nothing",
  ],
  [
    block('global_defs', 'notification_email {', '}'),
    'k:2:1: error: notification_email is empty; add an email address, or remove the block',
  ],
  [
    block('global_defs', 'smtp_server 10.0.0.1 99999'),
    "k:2:1: error: smtp_server has the port '99999'; expected an integer from 1 to 65535",
  ],
  [
    block('global_defs', 'smtp_connect_timeout 0'),
    "k:2:1: error: smtp_connect_timeout is '0'; expected an integer from 1 to 4294",
  ],
  [block('global_defs', 'router_id'), 'k:2:1: error: router_id has no value; expected a name'],
  [
    block('global_defs', 'vrrp_version 3') + instanceWith('authentication {', 'auth_type PASS', 'auth_pass x', '}'),
    'error: VRRP 3 does not support authentication;',
  ],
  [block('static_ipaddress', 'ts06'), "k:2:1: error: static_ipaddress contains 'ts06';"],
  ['include\n', 'k:1:1: error: include has 0 arguments; expected one file name'],
  [block('global_defs', 'router_id "a'), 'k:2:11: error: unclosed double quote; close it on the same line'],
  ['global_defs {\nrouter_id a\n', "k:1:13: error: unclosed '{'; add a '}'"],
  ['}\n', "k:1:1: error: unmatched '}'; remove it, or add the matching opening brace"],
  ['{\n}\n', "k:1:1: error: '{' without a keyword; put the block keyword before it"],
];

/** Files that keepalived rejects. The validator only warns, because newer versions may accept them. */
export const WARNED: readonly (readonly [text: string, message: string])[] = [
  [instanceWith('prioritty 100'), "k:7:1: warning: unknown keyword 'prioritty'; did you mean 'priority'?"],
  [
    block('global_defs', 'smtp_sever 10.0.0.1'),
    "k:2:1: warning: unknown keyword 'smtp_sever'; did you mean 'smtp_server'?",
  ],
  [block('vrrp_instanc V'), "k:1:1: warning: unknown keyword 'vrrp_instanc'; did you mean 'vrrp_instance'?"],
  ['qqqqqqqqqq 1\n', "k:1:1: warning: unknown keyword 'qqqqqqqqqq'; see keepalived.conf(5)"],
];
