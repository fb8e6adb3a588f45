import * as z from 'zod/mini';
import { hostAddress, portNumber } from '../../platform/values/address.js';
import { advertInterval, mailAddress, vrrpPassword, keepalivedPath } from '../../platform/values/keepalived-words.js';
import { optional, required, requiredList, withDefault } from '../../platform/values/key.js';
import { wholeSeconds } from '../../platform/values/quantity.js';
import { plainName, wholeNumber } from '../../platform/values/word.js';

const mail = z.strictObject({
  to: requiredList(mailAddress, 'Who gets a mail from keepalived when an address comes or goes.'),
  from: required(mailAddress, 'The sender of that mail.'),
  server: required(hostAddress, 'The mail server.'),
  port: withDefault(portNumber, 25, 'Its port.'),
  timeout: withDefault(wholeSeconds('1s', '10m'), '30s', 'How long it may take to answer.'),
});

/** Settings that occur once in the keepalived.conf of a host. */
export const keepalivedFile = z.strictObject({
  config_file: withDefault(
    keepalivedPath,
    '/etc/keepalived/keepalived.conf',
    'The file that `ts print keepalived --write` writes. The monitor also checks it for changes.',
  ),
  pid_file: withDefault(keepalivedPath, '/run/keepalived.pid', 'The PID file of keepalived, for `--reload`.'),
  notify_command: optional(
    keepalivedPath,
    'none',
    'Program that keepalived runs at each change. Its arguments are `took-address`, `gave-up-address`, `may-not-hold-address` or `mover-stopped`, and the group.',
  ),
  notify_user: withDefault(plainName, 'root', 'The user that runs `notify_command`.'),
  mail: z.optional(mail),
});

/** How keepalived moves the addresses of one group. */
export const keepalivedGroup = z.strictObject({
  virtual_router_id: required(wholeNumber(1, 255), 'Number of the group in VRRP. It must be unique on the network.'),
  track_file: optional(
    keepalivedPath,
    '`/run/quorate/NAME.hold`',
    'File that tells keepalived whether it may hold the addresses on this host: 1 or 0. Its directory must not disappear when the monitor ends.',
  ),
  advert_interval: withDefault(
    advertInterval,
    '1s',
    'Interval of the VRRP messages. To take over an address takes 3.5 intervals, and so does noticing a dead keepalived.',
  ),
  password: optional(
    vrrpPassword,
    'none',
    'VRRP password. It is sent without encryption, so it stops mistakes, not attackers. Only for IPv4, and for an interval in whole seconds.',
  ),
});
