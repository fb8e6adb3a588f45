// Keeps Patroni from promoting a server while its hosts move to Quorate, and then retires it on each of them. A pause
// alone would not do: anyone can resume the cluster, and the standbys would then elect a second primary.

import { existsSync } from 'node:fs';
import { isDeepStrictEqual } from 'node:util';
import { remove, stepsAs, writeSteps, type Step } from '../../../platform/files/steps.js';
import { dropInPath, dropInSteps, unitsNamed, unitWord, type Unit } from '../../../platform/processes/systemd-units.js';
import { pollUntil, systemTimers } from '../../../platform/timers.js';
import type { Predecessor } from '../../contract/setup.js';
import { leaderKeyFile } from '../agent/server/files.js';
import { SLOT_PREFIX } from '../host/site.js';
import { AGENT_UNIT, dropInText } from './agent-access.js';
import { asOwner, runProgram } from './installations.js';
import { withSession } from './local.js';
import { leaderKeyCommand, listMembers, patronictl, readDynamic, type Dynamic, type Member } from './patroni-member.js';
import { isOn } from './patroni-file.js';

/** The key of the dynamic configuration that keeps the operator's values. Must match bin/quorate-leader-key. */
const FORMER = 'before_quorate';
const DEFAULTS = { ttl: 30, maximum_lag_on_failover: 1_048_576 };

/**
 * A paused Patroni leaves its leader key behind when it exits. While the key lasts, the standbys follow that server and
 * hold no election, not even for `patronictl failover`. This covers the time until the key is made permanent. Patroni
 * derives its TCP keepalive interval from `ttl`, and the kernel refuses a much longer one.
 */
const LASTING_KEY = { ttl: 86_400 };

/** Every standby exceeds this lag, so none is a candidate for a switchover, or if the key is lost. */
const NO_CANDIDATE = { maximum_lag_on_failover: Number.MIN_SAFE_INTEGER };

/** Whether a takeover of the member's cluster has begun. */
export function isHeld(member: Member): boolean {
  return FORMER in readDynamic(member);
}

/** For the leader. */
export function holdStep(member: Member): Step {
  const found = readDynamic(member);
  const before = Object.fromEntries([FORMER, ...Object.keys(DEFAULTS)].map((key) => [key, found[key] ?? null]));
  const own = Object.entries(DEFAULTS).map(([key, value]) => [key, found[key] ?? value] as const);
  const apply = async (): Promise<void> => {
    await configure(member, { pause: true, ...LASTING_KEY, [FORMER]: found[FORMER] ?? Object.fromEntries(own) });
    // Patroni renews the key with the new `ttl` in its next cycle. Having saved a further change proves that it has run.
    await configure(member, NO_CANDIDATE);
    const leader = (await listMembers(member)).find(({ Role }) => Role === 'Leader');
    if (leader?.Member !== member.file.values.name) throw new Error('this host is no longer the leader');
  };
  const text = 'pause Patroni, and change its ttl and maximum_lag_on_failover, so that it promotes no standby';
  const undo = async (): Promise<void> => {
    // A leader that resumed with the long `ttl` could not arm its watchdog device.
    await configure(member, before);
    await edit(member, { pause: found['pause'] ?? null });
  };
  return { text, apply, undo };
}

/** For a standby, if somebody has resumed the cluster. */
export function pauseSteps(member: Member): readonly Step[] {
  const step = { text: 'pause Patroni again', apply: () => pause(member), undo: () => edit(member, { pause: null }) };
  return isRunningUnpaused(member) ? [step] : [];
}

function isRunningUnpaused(member: Member): boolean {
  return member.unit.isActive && !isOn(readDynamic(member)['pause']);
}

async function pause(member: Member): Promise<void> {
  if (isRunningUnpaused(member)) await configure(member, { pause: true });
}

/** Resolves when this member has applied the values. */
async function configure(member: Member, values: Dynamic): Promise<void> {
  await edit(member, values);
  const isApplied = (): boolean => {
    const found = readDynamic(member);
    return Object.entries(values).every(([key, value]) => isDeepStrictEqual(found[key] ?? null, value));
  };
  const timeoutMs = 1000 * (30 + Number(readDynamic(member)['loop_wait'] ?? 10));
  await pollUntil(systemTimers, isApplied, { timeoutMs, everyMs: 50 });
  if (!isApplied()) throw new Error(`${member.unit.name} has not applied the change`);
}

/** Null removes a key. */
function edit(member: Member, values: Dynamic): Promise<string> {
  const options = Object.entries(values).map(([key, value]) => `--set=${key}=${JSON.stringify(value)}`);
  return patronictl(member, 'edit-config', '--force', '--quiet', ...options);
}

/** Must match bin/quorate-postgres-halt. A purge of the package removes these files. */
const GUARD_NAME = '50-replaced-by-quorate.conf';

const GUARD = `# Written by ts setup or ts join. This unit cannot start while Quorate is enabled.
[Unit]
AssertPathExists=!/etc/systemd/system/multi-user.target.wants/quorated.service
`;

/**
 * Whenever the host boots, exactly one supervisor starts. A mask would not work for a unit file in /etc, and would make
 * systemd forget the `KillMode` that spares PostgreSQL.
 */
export function guardSteps({ name }: Unit): readonly Step[] {
  return dropInSteps(name, GUARD_NAME, GUARD);
}

/** A purge of the package removes these files too. */
const KEEPER_NAME = '50-setup-leader-key.conf';

/**
 * For the leader. If the command is killed, its Patroni may stop later, or not return from a reboot, and the key would
 * expire. So systemd makes the key permanent when Patroni stops. The agent watches the key: see leader-key.ts.
 */
export async function keeperSteps(member: Member): Promise<readonly Step[]> {
  const { local, unit } = member;
  const keep = asOwner(await leaderKeyCommand(member, 'keep'), local.owner).map(unitWord);
  const ofPatroni = `# Exists until ts setup has finished.\n[Service]\nExecStopPost=-+/usr/bin/env ${keep.join(' ')}\n`;
  const watch = await leaderKeyCommand(member, 'watch');
  const ofAgent = dropInText([], watch);
  return [
    ...dropInSteps(unit.name, KEEPER_NAME, ofPatroni),
    ...(ofAgent === null ? [] : dropInSteps(AGENT_UNIT, KEEPER_NAME, ofAgent)),
    ...stepsAs(local.owner, () => writeSteps({ path: leaderKeyFile(local), text: watch.join('\n'), mode: 0o600 })),
  ];
}

export function vipManagers(): readonly Unit[] {
  return unitsNamed('vip-manager*.service').filter(({ isActive }) => isActive);
}

export function retirementOf(member: Member): Predecessor['retirement'] {
  const { name } = member.unit;
  const ofPatroni = async (): Promise<void> => {
    // Unless it is paused, Patroni stops PostgreSQL when it exits.
    await pause(member);
    await runProgram(['systemctl', 'stop', name]);
    const keeper = dropInPath(name, KEEPER_NAME);
    // systemd does not report whether its attempt has failed.
    if (existsSync(keeper)) await runProgram(await leaderKeyCommand(member, 'keep'), member.local.owner);
    await remove(keeper);
    if (ownsAllSlots(readDynamic(member))) await withSession(member.local, (session) => session.query(DROP_COPIES));
    await runProgram(['systemctl', 'disable', name]);
  };
  const text = `stop and disable ${name} once the monitor can answer its health checks; PostgreSQL keeps running`;
  return [...vipManagers().map(vipManagerRetirement), { text, apply: ofPatroni }];
}

/** An orderly exit would remove the address before the monitor has taken it over. */
function vipManagerRetirement({ name }: Unit): Predecessor['retirement'][number] {
  const apply = async (): Promise<void> => {
    await runProgram(['systemctl', 'kill', '--signal=SIGKILL', name]);
    await runProgram(['systemctl', 'disable', '--now', name]);
    await runProgram(['systemctl', 'reset-failed', name]).catch(() => undefined);
  };
  return { text: `stop and disable ${name}, whose address the monitors take over`, apply };
}

/** Patroni then drops every slot that it has not made itself. */
export function ownsAllSlots({ postgresql, ignore_slots: ignored }: Dynamic): boolean {
  const { use_slots: usesSlots = true } = { ...(typeof postgresql === 'object' ? postgresql : {}) } as Dynamic;
  return isOn(usesSlots) && [ignored ?? []].flat().length === 0;
}

/** Nothing would advance Patroni's copies on a standby any more. The agent makes its own of the physical slots. */
const DROP_COPIES = `select pg_drop_replication_slot(slot_name) from pg_replication_slots s where pg_is_in_recovery()
  and not active and not starts_with(slot_name, '${SLOT_PREFIX}') and not to_jsonb(s) @> '{"synced": true}'`;
