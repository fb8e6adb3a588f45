// The steps that give a server to its agent. The agent makes most changes itself, so undoing them takes the server back.

import { existsSync, readFileSync, rmSync } from 'node:fs';
import { mkdir, rmdir } from 'node:fs/promises';
import { join } from 'node:path';
import { remove, restore, stepsAs, writeSteps, type Step } from '../../../platform/files/steps.js';
import { asUser, become } from '../../../platform/users.js';
import { namesIn } from '../agent/clone/clone-directory.js';
import { isAdopted } from '../agent/rejoin/copy-data.js';
import { leaderKeyFile } from '../agent/server/files.js';
import { SERVER_PROGRAMS, worksIn } from '../agent/server/processes.js';
import { readPidFile, standbySignal } from '../host/data-directory.js';
import { environmentFile, serverEnvironment, type Environment } from '../host/environment.js';
import { SLOT_PREFIX } from '../host/site.js';
import type { Session } from '../sql/session.js';
import { AGENT_UNIT } from './agent-access.js';
import { runProgram } from './installations.js';
import { control, withSession, type Local } from './local.js';

/** Undoing it keeps a database that was set aside there. */
export function workDirSteps(local: Local): readonly Step[] {
  const [{ workDir, owner }, cleanWorkDir] = [local, workDirCleaner(local)];
  const undo = async (): Promise<void> => {
    cleanWorkDir();
    if (existsSync(workDir) && namesIn(workDir).length === 0) await rmdir(workDir);
  };
  const step = { text: `create ${workDir}`, apply: () => mkdir(workDir, { mode: 0o700 }), undo };
  const variables = isStartedByAgent(local) ? serverEnvironment(local, owner.uid) : {};
  return [
    ...(local.isLeavingPatroni === true ? [] : untieSteps(local)),
    ...stepsAs(owner, () => [...(existsSync(workDir) ? [] : [step]), ...environmentSteps(local, variables)]),
  ];
}

/** After an abandoned takeover from Patroni, the agent would stop the server for lack of that leader key. */
export function untieSteps(local: Local): readonly Step[] {
  const path = leaderKeyFile(local);
  const step = { text: `remove ${path}`, apply: () => remove(path), undo: () => Promise.resolve() };
  return stepsAs(local.owner, () => (existsSync(path) ? [step] : []));
}

/** Whether the agent will start the server as its own child, rather than through the server's unit. */
export function isStartedByAgent({ unit, isLeavingPatroni }: Local): boolean {
  return unit === null || isLeavingPatroni === true;
}

function environmentSteps(local: Local, environment: Environment): readonly Step[] {
  const [path, variables] = [environmentFile(local), Object.entries(environment)];
  if (variables.length === 0 || existsSync(path)) return [];
  const steps = writeSteps({ path, text: variables.map((pair) => `${pair.join('=')}\n`).join(''), mode: 0o600 });
  const text = `save the environment variables of ${local.title} in ${path}, for its next start`;
  return steps.map((step) => ({ ...step, text }));
}

export interface Found {
  readonly hbaFile: string;
  readonly isStandby: boolean;
  readonly isSandboxed: boolean;
}

/** For a server that keeps its data. It must be the last step. */
export async function handOverStep(local: Local, session: Session, found: Found): Promise<Step> {
  const { dataDir, owner, title } = local;
  const hadRole = (await session.query("select from pg_roles where rolname = 'quorate'")).length > 0;
  const files = [found.hbaFile, join(dataDir, 'postgresql.auto.conf')].filter((file) => existsSync(file));
  const contents = asUser(owner, () => files.map((file) => [file, readFileSync(file)] as const));
  const cleanWorkDir = workDirCleaner(local);
  const restoreFiles = async (): Promise<void> => {
    for (const [file, content] of contents) await restore(file, content);
  };
  const undo = async (): Promise<void> => {
    if (isAdopted(local) && isRunning(local)) await withSession(local, (each) => requireUnmoved(each, found));
    if (found.isSandboxed) await stopAgent();
    // A release ends the adoption, but keeps the role and the settings that replication needs.
    const isChanged = asUser(owner, () => contents.some(([file, content]) => !readFileSync(file).equals(content)));
    if (!isAdopted(local) && !isChanged) return;
    const leave = become(owner);
    await restoreFiles().finally(leave);
    if (!isRunning(local)) await control(local, 'start');
    await withSession(local, (each) => takeBack(each, { ...found, hadRole }));
    // Only now, because a promotion fails without the file.
    if (!found.isStandby) asUser(owner, () => rmSync(standbySignal(local), { force: true }));
    cleanWorkDir();
  };
  return { text: `hand ${title} over to the agent quorate-postgres`, apply: () => Promise.resolve(), undo };
}

/** For a server whose data a clone replaces. It must be the last step. */
export function cloneStep(local: Local, isSandboxed: boolean): Step {
  const cleanWorkDir = workDirCleaner(local);
  const undo = async (): Promise<void> => {
    if (isSandboxed) await stopAgent();
    if (isRunning(local)) await control(local, 'stop');
    cleanWorkDir();
  };
  return { text: `hand ${local.dataDir} over to the agent quorate-postgres`, apply: () => Promise.resolve(), undo };
}

export function isRunning({ dataDir }: Local): boolean {
  const found = readPidFile({ dataDir });
  return found !== null && worksIn(found.pid, dataDir, SERVER_PROGRAMS);
}

/** Once the group has given a server another role or slot, its former settings would break replication. */
async function requireUnmoved(session: Session, { isStandby }: Found): Promise<void> {
  const moved = isStandby
    ? `not pg_is_in_recovery() or starts_with(current_setting('primary_slot_name'), '${SLOT_PREFIX}')`
    : `exists (select from pg_replication_slots where starts_with(slot_name, '${SLOT_PREFIX}'))`;
  if ((await session.query(`select where ${moved}`)).length > 0) throw new Error('the group relies on it already');
}

/** An ordinary stop would fence a master first, which ends its sessions. */
async function stopAgent(): Promise<void> {
  await runProgram(['systemctl', 'kill', '--kill-who=main', '--signal=SIGUSR2', AGENT_UNIT]).catch(() => undefined);
  await runProgram(['systemctl', 'stop', AGENT_UNIT]);
}

async function takeBack(
  session: Session,
  { isStandby, hadRole }: Found & { readonly hadRole: boolean },
): Promise<void> {
  await session.query('select pg_reload_conf()');
  await session.query(
    `select pg_drop_replication_slot(slot_name) from pg_replication_slots where starts_with(slot_name, '${SLOT_PREFIX}')`,
  );
  if (isStandby) return;
  await session.query('select pg_promote() where pg_is_in_recovery()');
  const isCreated = !hadRole && (await session.query("select from pg_roles where rolname = 'quorate'")).length > 0;
  if (isCreated) await session.query('drop owned by quorate; drop role quorate');
}

/**
 * Returns a function that removes what has been added to the work directory since, except a database that was set aside.
 * A later agent would otherwise act on it, as by fencing the server for a lease that has expired.
 */
function workDirCleaner({ workDir, owner }: Local): () => void {
  const before = namesIn(workDir);
  const isAdded = (name: string): boolean => !before.includes(name) && !/^replac(?:ed-|ing)/.test(name);
  return () =>
    asUser(owner, () => {
      for (const name of namesIn(workDir).filter(isAdded)) rmSync(join(workDir, name), { recursive: true });
    });
}
