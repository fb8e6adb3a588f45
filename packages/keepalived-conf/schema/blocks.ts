// The schemas of the supported blocks. Their model types, validation and printing all derive from these.

import {
  mailServerField,
  addressField,
  addressList,
  peerList,
  commandField,
  trackedList,
  initFileField,
  weightField,
  type AddressLine,
} from './compound-fields.js';
import {
  line,
  nameList,
  valid,
  decimal,
  flag,
  integer,
  text,
  toggle,
  words,
  once,
  section,
  choice,
  type Schema,
  type ValuesOf,
} from './field.js';
import { GLOBAL_KEYWORDS, INSTANCE_KEYWORDS, SYNC_GROUP_KEYWORDS, TRACK_PROCESS_KEYWORDS } from './keywords.js';

const NAME_HINT = 'expected a name';
const MAX_UINT32 = 4_294_967_295;
const MAX_SECONDS = 4294;

const GLOBAL_FIELDS = {
  router_id: text(NAME_HINT),
  notification_email: nameList('expected an email address'),
  notification_email_from: text('expected an email address'),
  smtp_server: mailServerField(),
  smtp_helo_name: line({ parse: ([name = '']) => valid(name), words: (name) => (name === '' ? [] : [name]) }),
  smtp_connect_timeout: integer(1, 4294),
  smtp_alert: toggle(),
  smtp_alert_vrrp: toggle(),
  smtp_alert_checker: toggle(),
  no_email_faults: flag(),
  script_user: words(),
  enable_script_security: flag(),
  default_interface: text(NAME_HINT),
  dynamic_interfaces: words(),
  vrrp_version: integer(2, 3),
  vrrp_strict: flag(),
  vrrp_check_unicast_src: flag(),
  vrrp_skip_check_adv_addr: flag(),
  vrrp_garp_master_delay: integer(0, MAX_SECONDS),
  vrrp_garp_master_repeat: integer(1, MAX_UINT32),
  vrrp_garp_master_refresh: integer(0, MAX_UINT32),
  vrrp_garp_master_refresh_repeat: integer(1, MAX_UINT32),
  vrrp_garp_lower_prio_delay: integer(0, MAX_SECONDS),
  vrrp_garp_lower_prio_repeat: integer(0, MAX_UINT32),
  vrrp_garp_interval: decimal(0.000001, 4294),
  vrrp_gna_interval: decimal(0.000001, 4294),
  vrrp_lower_prio_no_advert: toggle(),
  vrrp_higher_prio_send_advert: toggle(),
  vrrp_down_timer_adverts: integer(1, 100),
  vrrp_notify_priority_changes: toggle(),
} as const;

/** Fields shared by `vrrp_instance` and `vrrp_sync_group`. */
const SHARED = {
  track_interface: trackedList(253),
  track_script: trackedList(253),
  track_file: trackedList(254),
  track_process: trackedList(254),
  notify_master: once(commandField()),
  notify_backup: once(commandField()),
  notify_fault: once(commandField()),
  notify_stop: once(commandField()),
  notify: once(commandField()),
  notify_priority_changes: toggle(),
  smtp_alert: toggle(),
} as const;

const INSTANCE_FIELDS = {
  state: once(choice('MASTER', 'BACKUP')),
  nopreempt: flag(),
  preempt: flag(),
  preempt_delay: decimal(0, 1000),
  interface: text(NAME_HINT),
  virtual_router_id: integer(1, 255),
  priority: integer(1, 255),
  version: integer(2, 3),
  advert_int: decimal(0.01, 255),
  down_timer_adverts: integer(1, 100),
  mcast_src_ip: addressField(),
  unicast_src_ip: addressField(),
  track_src_ip: flag(),
  unicast_peer: peerList(),
  unicast_ttl: integer(0, 255),
  check_unicast_src: flag(),
  unicast_fault_no_peer: flag(),
  authentication: section({
    auth_type: choice('PASS', 'AH'),
    auth_pass: text('expected a password'),
  }),
  virtual_ipaddress: addressList(),
  virtual_ipaddress_excluded: addressList(),
  dont_track_primary: flag(),
  garp_master_delay: integer(0, MAX_SECONDS),
  garp_master_repeat: integer(1, MAX_UINT32),
  garp_master_refresh: integer(0, MAX_UINT32),
  garp_master_refresh_repeat: integer(1, MAX_UINT32),
  garp_lower_prio_delay: integer(0, MAX_SECONDS),
  garp_lower_prio_repeat: integer(0, MAX_UINT32),
  strict_mode: toggle(),
  accept: flag(),
  no_accept: flag(),
  promote_secondaries: flag(),
  notify_master_rx_lower_pri: once(commandField()),
  debug: integer(0, 4),
  ...SHARED,
} as const;

const SYNC_GROUP_FIELDS = {
  group: nameList('expected an instance name'),
  global_tracking: flag(),
  sync_group_tracking_weight: flag(),
  ...SHARED,
} as const;

const MAX_INT32 = 2_147_483_647;

const SCRIPT_FIELDS = {
  script: commandField(),
  interval: integer(1, 4294),
  timeout: integer(1, 4294),
  weight: weightField(253),
  rise: integer(1, MAX_INT32),
  fall: integer(1, MAX_INT32),
  user: words(),
  init_fail: flag(),
} as const;

const TRACK_FILE_FIELDS = {
  file: once(text('expected the path of a file that contains a number')),
  weight: weightField(254),
  init_file: initFileField(),
} as const;

const TRACK_PROCESS_FIELDS = {
  process: words(),
  weight: weightField(254),
  quorum: integer(1, 65_535),
  quorum_max: integer(0, 65_535),
  delay: decimal(0.000001, 3600),
  fork_delay: decimal(0.000001, 3600),
  terminate_delay: decimal(0.000001, 3600),
  full_command: flag(),
} as const;

export interface BlockKind<S extends Schema = Schema> {
  readonly fields: S;
  /** Valid keywords whose values are not checked. */
  readonly otherKeywords: readonly string[];
  readonly isNamed: boolean;
}

/** The blocks that have a schema, by keyword. */
export const BLOCKS = {
  global_defs: { fields: GLOBAL_FIELDS, otherKeywords: GLOBAL_KEYWORDS, isNamed: false },
  vrrp_script: { fields: SCRIPT_FIELDS, otherKeywords: [], isNamed: true },
  vrrp_track_file: { fields: TRACK_FILE_FIELDS, otherKeywords: [], isNamed: true },
  /** The name that `vrrp_track_file` had before keepalived 2.1. */
  track_file: { fields: TRACK_FILE_FIELDS, otherKeywords: [], isNamed: true },
  vrrp_track_process: { fields: TRACK_PROCESS_FIELDS, otherKeywords: TRACK_PROCESS_KEYWORDS, isNamed: true },
  vrrp_sync_group: { fields: SYNC_GROUP_FIELDS, otherKeywords: SYNC_GROUP_KEYWORDS, isNamed: true },
  vrrp_instance: { fields: INSTANCE_FIELDS, otherKeywords: INSTANCE_KEYWORDS, isNamed: true },
} as const satisfies Record<string, BlockKind>;

/** `static_ipaddress` contains addresses rather than fields. */
export const STATIC_ADDRESSES = addressList();

export type Kind = keyof typeof BLOCKS;

/** The typed content of a block. */
export type FieldsOf<K extends Kind> = ValuesOf<(typeof BLOCKS)[K]['fields']>;

/** One block as a value. */
export type ModelOf<K extends Kind> = {
  readonly [L in K]: { readonly kind: L; readonly name: string | null; readonly fields: FieldsOf<L> };
}[K];

/** One top-level entry of a file. Blocks without a schema are preserved as text. */
export type BlockModel =
  | ModelOf<Kind>
  | { readonly kind: 'static_ipaddress'; readonly addresses: readonly AddressLine[] }
  | { readonly kind: 'text'; readonly text: string };

/** Whether the keyword begins a block that has a schema. */
export function isKind(keyword: string): keyword is Kind {
  return Object.hasOwn(BLOCKS, keyword);
}
