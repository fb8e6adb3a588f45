// Checks the operator's programs that the monitor runs. Root can run much that the monitor's user and sandbox cannot.

import * as z from 'zod/mini';
import type { GroupConfig } from '../../config/config.js';
import type { Path } from '../../config/file/path.js';
import type { Issue } from '../../config/file/problem.js';
import type { HostView } from './host-view.js';
import type { Sandbox } from './sandbox.js';

interface Program {
  /** Within the group. */
  readonly path: Path;
  readonly command: readonly string[];
  /** Only a health check is run. The others would change something. */
  readonly checkTimeoutMs?: number;
  readonly isBlocking: boolean;
}

const checkSchema = z.object({ command: z.array(z.string()), timeout: z.optional(z.number()) });

const TIMEOUT_MS = 2000;
const USE_PATH = 'use the absolute path of a program that the monitor can execute';
const SANDBOX =
  'The monitor runs it without privileges, cannot see /root, /home or /tmp, and cannot write. Move it to /usr/local/bin, or grant what it needs with systemctl edit quorated';

/** Fails as `exec` would, also for a script that cannot be read or has no interpreter. `command -v` would find builtins. */
const MAY_RUN = `set -f; p=$0
case $p in */*) ;; *) IFS=:; for d in $PATH; do [ -x "$d/$0" ] && p=$d/$0 && break; done; unset IFS ;; esac
[ -f "$p" ] && [ -x "$p" ] || { echo "$0 is missing or not executable" >&2; exit 126; }
[ "$(head -c 2 "$p")" = '#!' ] || { [ -r "$p" ]; exit; }
set -- $(head -n 1 "$p" | cut -c 3-); [ -x "$1" ] || { echo "its interpreter $1 is missing" >&2; exit 126; }`;

/** The paths of the findings are within the group. */
export async function monitorProgramFindings(
  host: HostView,
  group: GroupConfig,
): Promise<readonly (Issue & { readonly isBlocking: boolean })[]> {
  const findings = programsOf(group).map(async (program) => {
    const { command, isBlocking } = program;
    const path = [...program.path, 0];
    const why = host.whyNotRun(command[0] ?? '');
    if (why !== null) return [{ path, problem: why, hint: USE_PATH, isBlocking }];
    const sandbox = (await host.sandbox?.()) ?? null;
    if (sandbox === null) return [];
    if (sandbox.kind === 'unavailable') {
      const problem = `was not tried as the monitor would run it: ${sandbox.reason}`;
      return [{ path, problem, hint: 'run this as root, on a host where quorated can start', isBlocking: false }];
    }
    const problem = await tryIn(sandbox, program);
    return problem === null ? [] : [{ path, problem, hint: SANDBOX, isBlocking }];
  });
  return (await Promise.all(findings)).flat();
}

function programsOf({ addressMode, addressHooks, virtualAddresses, engineKeys, powerFence, autoRestart }: GroupConfig) {
  const { data: check } = checkSchema.safeParse(engineKeys['check']);
  const hooks = addressMode === 'hooks' && virtualAddresses.length > 0 ? addressHooks : null;
  const programs: readonly Program[] = [
    {
      path: ['check', 'command'],
      command: check?.command ?? [],
      checkTimeoutMs: check?.timeout ?? TIMEOUT_MS,
      isBlocking: true,
    },
    ...(['claim', 'release', 'verify'] as const).map((hook) => ({
      path: ['address_hooks', hook],
      command: hooks?.[hook] ?? [],
      isBlocking: true,
    })),
    ...(['command', 'check'] as const).map((key) => ({
      path: ['power_fence', key],
      command: powerFence?.[key] ?? [],
      isBlocking: false,
    })),
    { path: ['auto_restart', 'command'], command: autoRestart?.command ?? [], isBlocking: false },
  ];
  return programs.filter(({ command }) => command.length > 0);
}

async function tryIn(sandbox: Sandbox & { kind: 'ready' }, { command, checkTimeoutMs }: Program) {
  const { problem } = await (checkTimeoutMs === undefined
    ? sandbox.run(['sh', '-c', MAY_RUN, command[0] ?? ''], TIMEOUT_MS)
    : sandbox.run(command, checkTimeoutMs));
  if (problem === null) return null;
  const reason = problem.replace(/^systemd-run: (?:sh: \d+: exec: )?/, '');
  return checkTimeoutMs === undefined
    ? `cannot be run by the monitor: ${reason}`
    : `fails when the monitor runs it, so this host would count as unhealthy: ${reason}`;
}
