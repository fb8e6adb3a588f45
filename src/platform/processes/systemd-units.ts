// Asks systemd about the units of other programs, and plans drop-ins for units.

import { spawnSync } from 'node:child_process';
import { dirname } from 'node:path';
import { readOrEmpty } from '../files/optional-file.js';
import { directorySteps, writeSteps, type Step } from '../files/steps.js';

export interface Unit {
  readonly name: string;
  readonly isActive: boolean;
  /** Whether it starts at boot. */
  readonly isEnabled: boolean;
  /** The words of its `ExecStart`, beginning with the program. */
  readonly command: readonly string[];
  readonly killMode: string;
  /** Its environment files, its drop-ins from the last to the first, and then the unit file. */
  readonly files: readonly string[];
}

/** The units that match the pattern, and are active or enabled. None on a host without systemd. */
export function unitsNamed(pattern: string): readonly Unit[] {
  const names = 'Id,ActiveState,UnitFileState,ExecStart,KillMode,EnvironmentFiles,DropInPaths,FragmentPath';
  // Without --all, a pattern matches no inactive unit.
  const { stdout } = spawnSync('systemctl', ['show', '--all', `--property=${names}`, '--', pattern], {
    encoding: 'utf8',
  });
  return (stdout?.split('\n\n') ?? []).map(parseUnit).filter(({ isActive, isEnabled }) => isActive || isEnabled);
}

/** The system's service in which a process runs. A user's own service may have the name of one, and does not count. */
export function unitOfProcess(pid: number): Unit | undefined {
  const name = /^(?!.*\/user\.slice\/).*\/([\w@:.\\-]+\.service)$/m.exec(readOrEmpty(`/proc/${pid}/cgroup`))?.[1];
  return name === undefined ? undefined : unitsNamed(name)[0];
}

/** The first such line in the unit's files. `place` is `FILE:LINE`. */
export function lineIn(
  { files }: Unit,
  pattern: RegExp,
): { readonly place: string; readonly text: string } | undefined {
  return files
    .flatMap((file) =>
      readOrEmpty(file)
        .split('\n')
        .map((text, index) => ({ place: `${file}:${index + 1}`, text })),
    )
    .find(({ text }) => pattern.test(text));
}

/** Quotes a path or an argument for a unit file. */
export function unitWord(text: string): string {
  return JSON.stringify(text).replaceAll('%', '%%');
}

export function dropInPath(unit: string, name: string): string {
  return `/etc/systemd/system/${unit}.d/${name}`;
}

/** None if the drop-in has this text. The steps do not reload the units. */
export function dropInSteps(unit: string, name: string, text: string): readonly Step[] {
  const path = dropInPath(unit, name);
  return [...directorySteps(dirname(path), 0o755), ...writeSteps({ path, text, mode: 0o644 })];
}

function parseUnit(text: string): Unit {
  const valueOf = (name: string): string => new RegExp(`^${name}=(.*)$`, 'm').exec(text)?.[1] ?? '';
  const dropIns = valueOf('DropInPaths').match(/\S+/g)?.toReversed() ?? [];
  return {
    name: valueOf('Id'),
    isActive: /^(?:active|activating|reloading)$/.test(valueOf('ActiveState')),
    isEnabled: valueOf('UnitFileState') === 'enabled',
    command: /argv\[\]=(.*?) ;/.exec(valueOf('ExecStart'))?.[1]?.split(' ') ?? [],
    killMode: valueOf('KillMode'),
    files: [...(text.match(/(?<=^EnvironmentFiles=)\S+/gm) ?? []), ...dropIns, valueOf('FragmentPath')],
  };
}
