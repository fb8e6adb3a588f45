// SENTINEL SET, MONITOR and REMOVE, as changes of the cluster configuration. Tools send each of them to every Sentinel
// in turn, so a repeated command succeeds and changes nothing.

import type { ConfigDocument } from '../../api/config.js';
import { mentionsGroup, withValue } from '../../config/cluster/changes.js';
import { retryOnConflict } from '../../config/cluster/conflicts.js';
import { serversIn } from '../../config/file/document.js';
import { error, OK, readInteger, type Reply } from '../../net/resp-codec/reply.js';
import { readHost, joinAddress, splitAddress } from '../../platform/endpoint/host-port.js';
import { AppError } from '../../platform/errors.js';
import type { Call, Subcommand } from './command.js';

export const CONFIG_SUBCOMMANDS: readonly Subcommand[] = [
  {
    name: 'set',
    arity: -5,
    access: 'admin',
    instead: 'ts config edit',
    help: ['<master-name> <option> <value> [<option> <value> ...]', 'Change settings of a master on all monitors.'],
    redact: redactSet,
    run: set,
  },
  {
    name: 'monitor',
    arity: 6,
    access: 'admin',
    instead: 'ts add group NAME',
    help: ['<name> <ip> <port> <quorum>', 'Supervise this master and its present replicas on all monitors.'],
    run: monitor,
  },
  {
    name: 'remove',
    arity: 3,
    access: 'admin',
    instead: 'ts remove group NAME',
    help: ['<master-name>', 'Stop supervising a master on all monitors.'],
    run: remove,
  },
];

export const NO_SUCH_MASTER: Reply = error('ERR No such master with that name');

interface Option {
  /** Null if the option has no effect. */
  readonly key: string | null;
  readonly min: number;
  /** In the syntax of quorate.yaml; undefined restores the default. */
  readonly value: (given: number) => string | number | undefined;
}

const REBOOT_AFTER: Option = { key: 'reboot_after', min: 0, value: (ms) => (ms === 0 ? undefined : durationOf(ms)) };

const OPTIONS = new Map<string, Option>([
  ['down-after-milliseconds', { key: 'down_after', min: 1, value: durationOf }],
  ['master-reboot-down-after-period', REBOOT_AFTER],
  ['primary-reboot-down-after-period', REBOOT_AFTER],
  ['parallel-syncs', { key: 'parallel_syncs', min: 1, value: Number }],
  ['quorum', { key: 'quorum', min: 1, value: Number }],
  // Another monitor resumes an interrupted failover immediately.
  ['failover-timeout', { key: null, min: 1, value: Number }],
]);

const IN_FILES = 'in quorate.yaml on each host';
const THEN_RESTART = `${IN_FILES}, and run on one host at a time: systemctl restart quorated`;
const SCRIPT_ADVICE = `Add a notification receiver of the type program ${IN_FILES}; see docs/guides/notifications.md`;

/** The options that name a credential, a program or a command, and what to do instead. */
const LOCAL_OPTIONS = new Map([
  [
    'auth-pass',
    `Use ts rotate password; see docs/guides/secret.md. If the group has no auth.password_file, set it ${THEN_RESTART}`,
  ],
  ['auth-user', `Set the group's auth.user ${THEN_RESTART}`],
  ['notification-script', SCRIPT_ADVICE],
  ['client-reconfig-script', SCRIPT_ADVICE],
  ['rename-command', "Restore the command's name on the servers, and restrict it with an ACL."],
]);

/** Unlike Sentinel, applies all options or none. */
function set(call: Call): Promise<Reply> {
  const [, , name = '', ...words] = call.args;
  return change(call, ({ configuration }) => {
    if (!configuration.groups.some((group) => group.name === name)) return NO_SUCH_MASTER;
    let wanted: Parameters<typeof withValue>[0] = configuration;
    for (let at = 0; at < words.length; at += 2) {
      const [word = '', text] = words.slice(at, at + 2);
      const [option, advice] = [OPTIONS.get(word.toLowerCase()), LOCAL_OPTIONS.get(word.toLowerCase())];
      if (advice !== undefined) return error(`ERR SENTINEL SET '${word}' is denied for security reasons. ${advice}`);
      if (option === undefined || text === undefined)
        return error(`ERR Unknown option or number of arguments for SENTINEL SET '${word}'`);
      const given = readInteger(text);
      if (given === null || given < option.min)
        return error(`ERR Invalid argument '${text}' for SENTINEL SET '${word}'`);
      if (option.key !== null) wanted = withValue(wanted, ['groups', name, option.key], option.value(given));
    }
    return { kind: 'wanted', configuration: wanted, forced: 'ts config edit --force' };
  });
}

/** Any other word could be a password, even after a mistyped option. */
function redactSet([name = '', ...words]: readonly string[]): readonly string[] {
  const isShown = (word: string, at: number): boolean =>
    OPTIONS.has(word.toLowerCase()) ||
    LOCAL_OPTIONS.has(word.toLowerCase()) ||
    OPTIONS.has(words[at - 1]?.toLowerCase() ?? '');
  return [name, ...words.map((word, at) => (isShown(word, at) ? word : '******'))];
}

function durationOf(ms: number): string {
  return ms % 1000 === 0 ? `${ms / 1000}s` : `${ms}ms`;
}

const MAX_PORT = 65_535;

/** Checks the arguments in the same order as Sentinel. */
function monitor(call: Call): Reply | Promise<Reply> {
  const [, , name = '', hostText = '', portText = '', quorumText = ''] = call.args;
  const [host, port, quorum] = [readHost(hostText), readInteger(portText), readInteger(quorumText)];
  if (quorum === null) return error('ERR Invalid quorum');
  if (port === null) return error('ERR Invalid port');
  if (quorum < 1) return error('ERR Quorum must be 1 or greater.');
  if (host === null) return error('ERR Invalid IP address or hostname specified');
  if (port < 1 || port > MAX_PORT) return error('ERR Invalid port number.');
  const master = joinAddress(host, port);
  return change(call, async ({ configuration }) => {
    const hasQuorum = (group: Readonly<Record<string, unknown>>): boolean =>
      (group['quorum'] ?? Math.floor(configuration.hosts.length / 2) + 1) === quorum;
    const existing = configuration.groups.find((group) => group.name === name);
    // Any member counts, because the master may have changed since the first monitor was told.
    if (existing !== undefined)
      return serversIn(existing).includes(master) && hasQuorum(existing) ? OK : error('ERR Duplicate master name.');
    const group = await call.context.supervisor.cluster.discover(name, master);
    const then = hasQuorum(group) ? '' : `; then: ts config set quorum ${quorum} --group ${name}`;
    return {
      kind: 'wanted',
      configuration: withValue(configuration, ['groups', name], hasQuorum(group) ? group : { ...group, quorum }),
      forced: `ts add group ${name} --servers ${serversIn(group).join(',')} --force${then}`,
    };
  });
}

function remove(call: Call): Promise<Reply> {
  const [, , name = ''] = call.args;
  return change(call, ({ configuration, history }) => {
    if (configuration.groups.some((group) => group.name === name)) {
      const wanted = withValue(configuration, ['groups', name], undefined);
      return { kind: 'wanted', configuration: wanted, forced: `ts remove group ${name} --force` };
    }
    return mentionsGroup(history, name) ? OK : NO_SUCH_MASTER;
  });
}

interface Wanted {
  readonly kind: 'wanted';
  readonly configuration: object;
  /** The command that makes the change although it is unsafe. RESP has no such override. */
  readonly forced: string;
}

/** Calls `edit` again if another change comes in between. A reply from `edit` ends the command. */
async function change(
  { client, args, context: { supervisor } }: Call,
  edit: (current: ConfigDocument) => Wanted | Reply | Promise<Wanted | Reply>,
): Promise<Reply> {
  const author = {
    by: `a Sentinel client on ${splitAddress(client.address).host}`,
    reason: `SENTINEL ${args[1]?.toUpperCase()}`,
  };
  let forced = '';
  try {
    return await retryOnConflict(async () => {
      const current = supervisor.cluster.describe();
      const result = await edit(current);
      if (result.kind !== 'wanted') return result;
      ({ forced } = result);
      const request = { baseRevision: current.revision, configuration: result.configuration, ...author };
      // A client of Sentinel cannot be asked, and its command names the one change that it makes.
      await supervisor.cluster.apply({ ...request, isForced: false, confirmation: true, isDryRun: false });
      return OK;
    });
  } catch (cause) {
    if (!(cause instanceof AppError)) throw cause;
    const hint = cause.code === 'E_UNSAFE' ? `Nothing was changed. To accept this, run: ${forced}` : cause.hint;
    return error(`ERR ${cause.message.replaceAll('\n', '. ')}. ${hint}`.trim());
  }
}
