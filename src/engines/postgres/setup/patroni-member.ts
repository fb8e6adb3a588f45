// Finds the Patroni member that supervises a server of this host, and reads and changes its cluster with patronictl.

import { existsSync, realpathSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import * as z from 'zod/mini';
import { errorMessage } from '../../../platform/errors.js';
import { readOrEmpty } from '../../../platform/files/optional-file.js';
import { packageFile } from '../../../platform/files/package-file.js';
import { parseJson } from '../../../platform/json.js';
import { unitsNamed, type Unit } from '../../../platform/processes/systemd-units.js';
import { asUser } from '../../../platform/users.js';
import { refusal } from '../../contract/setup.js';
import { runProgram } from './installations.js';
import type { Local } from './local.js';
import { isPatroniFile, readPatroniFile, type PatroniFile } from './patroni-file.js';

export interface Member {
  readonly local: Local;
  readonly file: PatroniFile;
  readonly unit: Unit;
}

export function hasDataDir({ values }: PatroniFile, dataDir: string): boolean {
  return existsSync(values.postgresql.data_dir) && realpathSync(values.postgresql.data_dir) === dataDir;
}

/** Null if no unit runs Patroni for this server. */
export function memberOf(local: Local): Member | null {
  const members = unitsNamed('*patroni*.service').flatMap((unit) => {
    try {
      const path = unit.command.at(-1) ?? '';
      const file = isPatroniFile(path) ? readPatroniFile(path) : null;
      return file !== null && hasDataDir(file, local.dataDir) ? { local, file, unit } : [];
    } catch {
      // The survey refuses a server whose Patroni is not known.
      return [];
    }
  });
  return members.find(({ unit }) => unit.isActive) ?? members[0] ?? null;
}

export function dynamicFileOf({ local }: Member): string {
  return join(local.dataDir, 'patroni.dynamic.json');
}

export type Dynamic = Readonly<Record<string, unknown>>;

/** The dynamic configuration. Patroni saves it at the end of the cycle in which it has applied it. */
export function readDynamic(member: Member): Dynamic {
  const text = asUser(member.local.owner, () => readOrEmpty(dynamicFileOf(member)));
  return z.record(z.string(), z.unknown()).safeParse(parseJson(text)).data ?? {};
}

const listSchema = z.array(z.object({ Member: z.coerce.string(), Role: z.string(), State: z.string() }));

/** Throws AppError E_SETUP. */
export async function listMembers(member: Member): Promise<z.output<typeof listSchema>> {
  try {
    return listSchema.parse(parseJson(await patronictl(member, 'list', '--format=json')));
  } catch (error) {
    throw refusal(
      `cannot list Patroni's members: ${errorMessage(error).split('\n').at(-1)}`,
      `Repeat the command once this works: patronictl -c ${member.file.path} list`,
    );
  }
}

/** It knows the addresses and credentials of the configuration store. */
export function patronictl(member: Member, ...args: readonly string[]): Promise<string> {
  return runProgram([patronictlOf(member), '--config-file', member.file.path, ...args], member.local.owner);
}

/** It is installed beside `patroni`. */
function patronictlOf({ unit }: Member): string {
  const program = unit.command.find((word) => /^\/.*\/patroni$/.test(word));
  return program === undefined ? 'patronictl' : join(dirname(program), 'patronictl');
}

/** The command line of bin/quorate-leader-key, with Patroni's interpreter. Run it as the server's user. */
export async function leaderKeyCommand(member: Member, action: 'read' | 'keep' | 'watch'): Promise<readonly string[]> {
  const script = await runProgram(['sh', '-c', 'head -c 200 "$(command -v "$0")"', patronictlOf(member)]);
  const interpreter = /^#! *(.*python.*)/.exec(script)?.[1]?.trim().split(/ +/) ?? ['/usr/bin/env', 'python3'];
  const program = fileURLToPath(packageFile('bin/quorate-leader-key'));
  return [...interpreter, program, member.file.path, action];
}
