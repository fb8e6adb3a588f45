// Lets the agent write where a server keeps its files, both as their owner and within the sandbox of its unit.

import { existsSync, realpathSync, statSync } from 'node:fs';
import { chmod, chown } from 'node:fs/promises';
import { dirname } from 'node:path';
import { AppError } from '../../../platform/errors.js';
import type { Step } from '../../../platform/files/steps.js';
import { dropInSteps, unitWord } from '../../../platform/processes/systemd-units.js';
import { refusal } from '../../contract/setup.js';
import { linksOf, NESTED_TABLESPACE_ADVICE, nestedTablespaces } from '../agent/rejoin/data-files.js';
import { isSystemDirectory, moveAdvice } from '../host/owner.js';
import { runProgram } from './installations.js';
import type { Local } from './local.js';

export const AGENT_UNIT = 'quorate-postgres.service';

/** What `ProtectHome`, `ProtectSystem` and `ReadWritePaths` cover in the packaged unit. */
const SANDBOX = {
  hidden: ['/home', '/root', '/run/user'],
  readOnly: ['/usr', '/boot', '/efi', '/etc'],
  open: '/etc/postgresql',
};

export interface Access {
  readonly hbaFile: string;
  /** The locations of the tablespaces that a clone will bring. */
  readonly tablespaces?: readonly string[];
  readonly isSandboxed: boolean;
}

/** Throws AppError E_SETUP if the server's user cannot write a directory. */
export async function accessSteps(
  local: Local,
  { hbaFile, tablespaces = [], isSandboxed }: Access,
): Promise<readonly Step[]> {
  const { dataDir, owner } = local;
  const [nested] = nestedTablespaces(dataDir);
  if (nested !== undefined) {
    const problem = `${local.title} could never be cloned: the tablespace ${nested} is inside its data directory`;
    throw refusal(problem, `${NESTED_TABLESPACE_ADVICE} Then repeat the command.`);
  }
  const links = linksOf(dataDir);
  const own = [links.wal ?? [], ...links.tablespaces.values()].flat().filter((path) => path.startsWith('/'));
  // The agent replaces pg_hba.conf by a rename, and a clone creates a missing location.
  const places = [dirname(realpathSync(hbaFile)), ...own, ...tablespaces.map(nearestExisting)];
  for (const path of [hbaFile, ...places]) {
    if (await canWrite(local, path)) continue;
    const missing = tablespaces.find((each) => !existsSync(each) && nearestExisting(each) === path);
    throw refusal(
      `the agent runs as ${owner.name}, who cannot ${missing === undefined ? `write ${path}` : `create the master's tablespace ${missing}`}`,
      `Run this, and repeat the command: ${missing === undefined ? `chown ${owner.name} ${path}` : `install -d -o ${owner.name} -m 700 ${missing}`}`,
    );
  }
  const written = [dirname(dataDir), ...places].map((path) => realpathSync(path));
  return [...(await parentSteps(local)), ...(isSandboxed ? sandboxSteps(local, written) : [])];
}

function nearestExisting(path: string): string {
  return existsSync(path) ? path : nearestExisting(dirname(path));
}

function canWrite({ owner }: Local, path: string): Promise<boolean> {
  return runProgram(['test', '-w', path], owner).then(
    () => true,
    () => false,
  );
}

/** The work directory and a clone are created beside the data. The sticky bit protects what others have there. */
async function parentSteps(local: Local): Promise<readonly Step[]> {
  const { dataDir, owner } = local;
  const parent = dirname(dataDir);
  if (await canWrite(local, parent)) return [];
  const { uid, gid, mode } = statSync(parent);
  if (uid !== 0 || ![0, owner.gid].includes(gid) || isSystemDirectory(parent)) {
    throw refusal(
      `the agent runs as ${owner.name}, who cannot create its work directory beside ${dataDir}`,
      `${moveAdvice(dataDir, owner.name)} Then repeat the command.`,
    );
  }
  const change = (group: number, bits: number) => () =>
    chown(parent, uid, group).then(() => chmod(parent, bits & 0o7777));
  const text = `let the group of ${owner.name} create files in ${parent}, with the sticky bit`;
  return [{ text, apply: change(owner.gid, mode | 0o1070), undo: change(gid, mode) }];
}

function sandboxSteps(local: Local, written: readonly string[]): readonly Step[] {
  const text = dropInText(written, [local.binDir, local.configFile]);
  // A purge of the package removes this file.
  const steps = text === null ? [] : dropInSteps(AGENT_UNIT, `50-setup-${local.port}.conf`, text);
  return steps.length === 0 ? [] : [...steps, sandboxTest(local, written)];
}

/** Null if the packaged unit allows all of it. */
export function dropInText(written: readonly string[], read: readonly string[]): string | null {
  const isIn = (path: string, tops: readonly string[]): boolean => tops.some((top) => `${path}/`.startsWith(`${top}/`));
  const closed = [...new Set(written)].filter(
    (path) => isIn(path, [...SANDBOX.hidden, ...SANDBOX.readOnly]) && !isIn(path, [SANDBOX.open]),
  );
  // Each path becomes a mount point, and a data directory that is one cannot be replaced.
  const outermost = closed.filter((path) => !isIn(dirname(path), closed));
  const lines = [
    ...([...written, ...read].some((path) => isIn(path, SANDBOX.hidden)) ? ['ProtectHome=read-only'] : []),
    ...outermost.map((path) => `ReadWritePaths=${unitWord(`-${path}`)}`),
  ];
  const head = ['# Written by ts setup or ts join, for a PostgreSQL server of this host.', '[Service]'];
  return lines.length === 0 ? null : [...head, ...lines, ''].join('\n');
}

/** Uses the unit as systemd has loaded it, with the operator's own drop-ins. */
function sandboxTest({ owner }: Local, written: readonly string[]): Step {
  const apply = async (): Promise<void> => {
    await runProgram(['systemctl', 'daemon-reload']);
    const names = 'ProtectHome,ProtectSystem,ReadWritePaths,ReadOnlyPaths,InaccessiblePaths';
    const properties = (await runProgram(['systemctl', 'show', `--property=${names}`, AGENT_UNIT])).split('\n');
    const options = [...properties, `User=${owner.name}`, 'Type=oneshot'].map((each) => `--property=${each}`);
    for (const path of new Set(written)) {
      await runProgram(['systemd-run', '--quiet', '--collect', ...options, 'test', '-w', path]).catch(
        (cause: unknown) => {
          throw new AppError('E_SETUP', `${path} is not writable there`, {
            cause,
            hint: `Remove what forbids that from the drop-ins in: systemctl cat ${AGENT_UNIT}`,
          });
        },
      );
    }
  };
  return { text: `test those paths in the sandbox of ${AGENT_UNIT}`, apply, undo: () => Promise.resolve() };
}
