import { resolve } from 'node:path';
import { monitorId, serverId } from '../../../../sentinel/index.js';
import { argument, leadingInteger, refuse, type Directive } from './directive.js';
import { raiseEpoch, type ConfDraft, type GroupDraft } from './draft.js';
import { instanceAddress } from './instance-address.js';

/** Directives about one group, each with the allowed numbers of arguments (the group's name is one of them). */
export const GROUP_DIRECTIVES: ReadonlyMap<string, readonly number[]> = new Map([
  ['down-after-milliseconds', [2]],
  ['failover-timeout', [2]],
  ['parallel-syncs', [2]],
  ['notification-script', [2]],
  ['client-reconfig-script', [2]],
  ['auth-pass', [2]],
  ['auth-user', [2]],
  ['master-reboot-down-after-period', [2]],
  ['config-epoch', [2]],
  ['leader-epoch', [2]],
  ['known-replica', [3]],
  ['known-slave', [3]],
  // Very old versions write this line without an id; it is then ignored.
  ['known-sentinel', [3, 4]],
  ['rename-command', [3]],
]);

/** Applies one line about a group; its number of words has been checked. */
export function applyGroupDirective(draft: ConfDraft, directive: Directive, group: GroupDraft): void {
  const value = argument(directive, 1);
  switch (directive.name) {
    case 'down-after-milliseconds':
      group.downAfterMs = positive(directive, value);
      break;
    case 'failover-timeout':
      group.failoverTimeoutMs = positive(directive, value);
      break;
    case 'parallel-syncs':
      group.parallelSyncs = leadingInteger(value);
      break;
    case 'auth-pass':
      group.authPass = value;
      break;
    case 'auth-user':
      group.authUser = value;
      break;
    case 'master-reboot-down-after-period':
      group.rebootAfterMs = leadingInteger(value);
      if (group.rebootAfterMs < 0) refuse(directive, 'negative time parameter.');
      break;
    case 'config-epoch':
    case 'leader-epoch':
      raiseEpoch(draft, value);
      break;
    case 'known-sentinel':
      addSentinel(draft, directive, group);
      break;
    case 'rename-command':
      renameCommand(draft, directive, group);
      break;
    case 'known-replica':
    case 'known-slave':
      addReplica(draft, directive, group);
      break;
    case 'notification-script':
      group.scripts.notification = script(draft, directive, 'Notification');
      break;
    case 'client-reconfig-script':
      group.scripts.reconfiguration = script(draft, directive, 'Client reconfiguration');
  }
}

function positive(directive: Directive, text: string): number {
  const value = leadingInteger(text);
  return value > 0 ? value : refuse(directive, 'negative or zero time parameter.');
}

function addReplica(draft: ConfDraft, directive: Directive, group: GroupDraft): void {
  const address = instanceAddress(draft, directive);
  if (address === null) return passOverName(draft, directive);
  const replica = serverId(address);
  if (group.knownReplicas.includes(replica)) refuse(directive, 'Duplicate hostname and port for replica.');
  group.knownReplicas.push(replica);
}

function addSentinel(draft: ConfDraft, directive: Directive, group: GroupDraft): void {
  if (directive.args.length === 3) return;
  const address = instanceAddress(draft, directive);
  if (address === null) return passOverName(draft, directive);
  const runId = argument(directive, 3);
  if (group.knownSentinels.some((other) => other.runId === runId)) {
    refuse(directive, 'Duplicate runid for sentinel.');
  }
  group.knownSentinels.push({ monitor: monitorId(address), runId });
}

/** Ignores an instance whose name has no address now: it is found again through the master. */
function passOverName(draft: ConfDraft, directive: Directive): void {
  if (!draft.resolvesHostNames) refuse(directive, "Can't resolve instance hostname.");
  draft.warnings.push(`line ${directive.line.number}: ${argument(directive, 1)} has no address; the line is ignored`);
}

function renameCommand(draft: ConfDraft, directive: Directive, group: GroupDraft): void {
  const command = argument(directive, 1).toLowerCase();
  if (group.renamedCommands.has(command)) {
    refuse(directive, 'Same command renamed multiple times with rename-command.');
  }
  group.renamedCommands.set(command, argument(directive, 2));
  draft.warnings.push(
    `line ${directive.line.number}: renamed commands are not supported; ${command} is sent by its own name`,
  );
}

/** A Sentinel has changed to `dir` when it reads these lines. */
function script({ dir }: ConfDraft, directive: Directive, kind: string): string {
  const file = resolve(dir, argument(directive, 1));
  if (directive.surroundings.isExecutable(file)) return file;
  return refuse(directive, `${kind} script seems non existing or non executable.`);
}
