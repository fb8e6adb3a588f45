// Plans the takeover of a server from its running Patroni: what is refused, what is converted, and what is lost.

import { isIP } from 'node:net';
import { PATRONI_PORT, splitGiven } from '../../../platform/endpoint/host-port.js';
import { errorMessage } from '../../../platform/errors.js';
import { lineIn } from '../../../platform/processes/systemd-units.js';
import {
  refusal,
  type MasterRequest,
  type Predecessor,
  type Preparation,
  type ReplicaRequest,
} from '../../contract/setup.js';
import type { PostgresGroup } from '../host/keys.js';
import { firstValue } from '../sql/session.js';
import { isRunning, untieSteps } from './hand-over.js';
import { planPrimary, planStandby } from './in-place.js';
import { runProgram } from './installations.js';
import { placeOf, withSession, type Local } from './local.js';
import {
  guardSteps,
  holdStep,
  isHeld,
  keeperSteps,
  ownsAllSlots,
  pauseSteps,
  retirementOf,
  vipManagers,
} from './patroni-hold.js';
import { dynamicFileOf, leaderKeyCommand, listMembers, readDynamic, type Member } from './patroni-member.js';
import { isOn, type PatroniFile } from './patroni-file.js';

export function byHand({ path }: PatroniFile): string {
  return `To stop Patroni yourself, run patronictl -c ${path} pause --wait, so that PostgreSQL keeps running. Then stop and disable Patroni on every host, and run ts setup without --from.`;
}

/** Throws AppError E_SETUP. */
export function requireConvertible(file: PatroniFile): void {
  if (file.placeOf('citus') !== null) {
    throw refusal(
      `${file.placeOf('citus')}: this is a node of Citus, whose other nodes would not follow a failover`,
      'Quorate does not support Citus.',
    );
  }
  const store = ['consul', 'zookeeper', 'exhibitor', 'kubernetes', 'raft'].find((key) => file.placeOf(key) !== null);
  if (store !== undefined)
    throw refusal(`${file.placeOf(store)}: only with etcd can Patroni's leader key outlast the takeover`, byHand(file));
}

export async function planLeader(member: Member, request: MasterRequest) {
  const { file } = member;
  const dynamic = readDynamic(member);
  if (Object.values(dynamic['standby_cluster'] ?? {}).some(Boolean)) {
    throw refusal(
      `${file.placeOf('bootstrap.dcs.standby_cluster') ?? `${dynamicFileOf(member)}:1`}: this is a standby cluster, which has no primary of its own`,
      'Quorate does not support standby clusters. Promote it first, or leave it to Patroni.',
    );
  }
  await requireLeadership(member);
  await requireReplaceable(member, request);
  const plan = await planPrimary(besidePatroni(member), request);
  const isSynchronous = isOn(dynamic['synchronous_mode']);
  if (isSynchronous && plan.groupKeys?.['postgres.acknowledgements'] === undefined) {
    throw refusal(
      `${dynamicFileOf(member)}:1: synchronous_mode is on, but no standby is synchronous`,
      `Repeat the command once patronictl -c ${file.path} list shows one.`,
    );
  }
  const mayContinue = isSynchronous && !isOn(dynamic['synchronous_mode_strict']);
  const groupKeys = { ...plan.groupKeys, ...(mayContinue && { 'postgres.when_alone': 'continue' }) };
  const checks = [...(plan.checks ?? []), ...(await clusterChecks(member))];
  const steps = [holdStep(member), ...plan.steps, ...(await keeperSteps(member))];
  return { ...withHandOver(member, { ...plan, checks, steps }), groupKeys };
}

export async function planFollower(member: Member, request: ReplicaRequest): Promise<Preparation> {
  const { postgres } = request.group.engineKeys as PostgresGroup['engineKeys'];
  const acknowledgements = postgres?.acknowledgements ?? 0;
  // The others are the master, and the standbys that count.
  if (acknowledgements > 0 && hasTag(member, 'nosync') && request.group.servers.length - 1 <= acknowledgements) {
    throw refusal(
      `${member.file.placeOf('tags.nosync')}: commits would have to wait for this standby, which has the tag nosync`,
      'Join the other standbys first, and then repeat the command.',
    );
  }
  await requireReplaceable(member, request);
  const plan = await planStandby(besidePatroni(member), request);
  return withHandOver(member, { ...plan, steps: [...pauseSteps(member), ...untieSteps(member.local), ...plan.steps] });
}

/** The settings of a group that stand for Patroni's tags. */
const RESTRICTIONS = {
  nofailover: 'never_promote',
  noloadbalance: 'never_read',
  nosync: 'postgres.never_synchronous',
};

export function predecessorOf(member: Member): Predecessor {
  const { restapi, tags } = member.file.values;
  const { host, port } = splitGiven(restapi.listen);
  const listen = ['', '*'].includes(host) ? '0.0.0.0' : host;
  const texts = Object.entries(tags ?? {}).map(([name, value]) => `${name}=${String(value)}`);
  const own = { ...(isIP(listen) !== 0 && { listen }), ...(texts.length > 0 && { tags: texts }) };
  return {
    monitorKeys: (group) => ({ patroni_ports: [{ port: Number(port ?? PATRONI_PORT), group, ...own }] }),
    restrictions: Object.entries(RESTRICTIONS).flatMap(([tag, key]) => (hasTag(member, tag) ? key : [])),
    retirement: retirementOf(member),
  };
}

function hasTag({ file }: Member, tag: string): boolean {
  const { tags } = file.values;
  return isOn(tags?.[tag]) || (tag === 'nofailover' && Number(tags?.['failover_priority'] ?? 1) <= 0);
}

function besidePatroni({ local }: Member): Local {
  return { ...local, isLeavingPatroni: true };
}

function withHandOver(member: Member, plan: Preparation): Preparation {
  const { restrictions, retirement } = predecessorOf(member);
  return {
    ...plan,
    steps: [...[member.unit, ...vipManagers()].flatMap(guardSteps), ...plan.steps],
    later: [
      ...plan.later,
      ...restrictions.map((key) => `list this server in ${key}`),
      ...retirement.map(({ text }) => text),
    ],
    checks: [...(plan.checks ?? []), ...hostChecks(member)],
  };
}

async function requireLeadership(member: Member): Promise<void> {
  const { path, values } = member.file;
  if (isHeld(member) && !isRunning(member.local)) {
    throw refusal(
      `${member.local.title} is stopped, and Patroni does not start it, because an earlier run has paused Patroni`,
      `Run this, and repeat the command: patronictl -c ${path} restart --force ${values.scope} ${values.name}`,
    );
  }
  const members = await listMembers(member);
  const leader = members.find(({ Role }) => Role === 'Leader')?.Member;
  if (leader !== values.name) {
    throw refusal(
      leader === undefined ? 'Patroni has no leader' : `Patroni's leader is ${leader}`,
      "Run this command on the leader's host, and then ts join on the others.",
    );
  }
  const stopped = members.find(({ State }) => !['running', 'streaming'].includes(State));
  if (stopped !== undefined) {
    throw refusal(
      `Patroni's member ${stopped.Member} has the state "${stopped.State}", and a paused Patroni would not repair it`,
      'Repeat the command once it replicates. If it is not needed, stop and disable its Patroni.',
    );
  }
  const tag = ['nofailover', 'nosync'].find((each) => hasTag(member, each));
  if (tag !== undefined) {
    throw refusal(
      `${member.file.placeOf(`tags.${tag}`) ?? member.file.path}: the first server of a group cannot have the tag ${tag}`,
      "Switch over to another member with patronictl, and run this command on that member's host.",
    );
  }
}

/** Patroni passes some settings on the command line, where they override ALTER SYSTEM. The agent does not. */
const OVERRIDDEN = `select f.sourcefile || ':' || f.sourceline as place, s.name, f.setting as hidden, s.setting
  from pg_file_settings f join pg_settings s on s.name = lower(f.name)
  where s.source = 'command line' and f.sourcefile ~ 'postgresql.auto.conf$' and f.setting <> s.setting`;

/** Until version 14. Debian's default is in the runtime directory of Patroni's unit, which systemd removes. */
const VOLATILE_STATISTICS = `select where current_setting('stats_temp_directory', true) ~ '^(/var)?/run/'`;

async function requireReplaceable(member: Member, request: MasterRequest | ReplicaRequest) {
  const { local, file, unit } = member;
  requireConvertible(file);
  if (!request.isService) throw refusal("only Quorate's own units can take the place of Patroni's", 'Omit --config.');
  if (!['process', 'none'].includes(unit.killMode)) {
    throw refusal(
      `${(lineIn(unit, /^KillMode=/) ?? lineIn(unit, /^\[Service\]/))?.place}: stopping ${unit.name} would kill PostgreSQL too`,
      `Set KillMode=process with systemctl edit ${unit.name}, and repeat the command.`,
    );
  }
  await runProgram(await leaderKeyCommand(member, 'read'), local.owner).catch((error: unknown) => {
    const reason = errorMessage(error).split('\n').at(-1);
    throw refusal(`cannot use Patroni's library to keep its leader key from expiring: ${reason}`, byHand(file));
  });
  const [manager, second] = vipManagers();
  if (manager !== undefined && (second !== undefined || !request.hasVirtualAddress)) {
    throw refusal(
      `${lineIn(manager, /^(?:VIP_IP|ExecStart)=/)?.place}: ${manager.name} follows Patroni's leader, so its address would not follow a failover`,
      second === undefined
        ? 'To take the address over, give it to ts setup as --virtual-address ADDRESS/PREFIX.'
        : 'Only one vip-manager can be taken over. Stop the others, and repeat the command.',
    );
  }
  await withSession(local, async (session) => {
    const [{ place, name, hidden, setting } = {}] = await session.query(OVERRIDDEN);
    if (name !== undefined) {
      throw refusal(
        `${place}: ${name} = ${hidden} would apply from the next start. Patroni overrides it with ${setting}`,
        `Run this in psql, and repeat the command: alter system reset ${name}`,
      );
    }
    if ((await session.query(VOLATILE_STATISTICS)).length === 0) return;
    throw refusal(
      `${await placeOf(session, 'stats_temp_directory')}: without Patroni, nothing would create this directory`,
      `Run this, and repeat the command: patronictl -c ${file.path} edit-config --force --quiet --pg stats_temp_directory=pg_stat_tmp`,
    );
  });
}

/** By key of the member's file. */
const NOT_CONVERTED = {
  'postgresql.callbacks': 'They no longer run. See docs/guides/notifications.md',
  'postgresql.pre_promote': 'It no longer runs. See power_fence in docs/reference/configuration.md',
  'postgresql.before_stop': 'It no longer runs.',
  'postgresql.create_replica_methods': 'A clone comes from the master, or from postgres.pgbackrest.',
  'restapi.certfile': "A health check with TLS gets the monitor's certificate, which ca.pem in /etc/quorate verifies.",
  'tags.replicatefrom': 'Every standby streams from the master.',
  'tags.failover_priority': 'The order of servers decides among standbys with the same WAL.',
  watchdog: 'See monitor.watchdog_device in docs/concepts/watchdog.md',
};

function hostChecks({ file }: Member): readonly string[] {
  return Object.entries(NOT_CONVERTED).flatMap(([key, text]) =>
    file.placeOf(key) === null ? [] : `Check: ${file.placeOf(key)}: ${key} is not converted. ${text}`,
  );
}

const LOGICAL_SLOTS = `select string_agg(slot_name, ', ') from pg_replication_slots s
  where slot_type = 'logical' and not temporary and not to_jsonb(s) @> '{"failover": true}'`;

function clusterChecks(member: Member): Promise<readonly string[]> {
  return withSession(member.local, async (session) => {
    const slots = firstValue(await session.query(LOGICAL_SLOTS));
    const isApplied = firstValue(await session.query('show synchronous_commit')) === 'remote_apply';
    return [
      "Check: until a standby has joined, the server is stopped if etcd has not confirmed Patroni's leader key for 30 s.",
      slots !== null &&
        `Check: the logical slots ${slots} will not follow a failover. See docs/reference/postgres.md#slots-of-other-programs`,
      isApplied &&
        'Check: synchronous_commit is remote_apply, but the standby that passes /sync need not be the one for which a commit has waited. List the others in postgres.never_synchronous.',
      !ownsAllSlots(readDynamic(member)) &&
        'Check: Patroni does not manage all slots. Afterwards, drop those on the standbys that nothing uses.',
    ].filter((check) => check !== false);
  });
}
