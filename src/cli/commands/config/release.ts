// `ts release`: shows what a release would do, asks, and reports the result for each server.

import { releaseDocumentSchema, type ReleaseDocument } from '../../../api/release.js';
import { AppError, EXIT } from '../../../platform/errors.js';
import { printable } from '../../../platform/values/printable.js';
import { withMonitor } from '../../client/session.js';
import { confirm } from '../../terminal/confirm.js';
import type { Io } from '../../terminal/io.js';
import { renderJson } from '../../terminal/json-output.js';
import type { Options } from './change.js';

export async function release(io: Io, options: Options & { readonly yes: boolean | undefined }): Promise<number> {
  const print = (lines: readonly string[]): void =>
    lines.forEach((line) => (options.json === true ? io.stderr : io.stdout).write(`${printable(line)}\n`));
  const preview = await request(io, options, true);
  const plan = planOf(preview);
  const isConfirmed = options.yes === true || options.dryRun === true || plan.length === 0;
  if (!isConfirmed && (io.openTerminal?.() ?? null) === null) {
    const hint = [...plan, 'To confirm, repeat the command with --yes.'].join('\n');
    throw new AppError('E_USAGE', 'a release needs confirmation', { hint });
  }
  if (options.json !== true || !isConfirmed) print(plan);
  if (!isConfirmed && !(await confirm(io, 'Release?'))) {
    print(['Nothing was changed.']);
    return EXIT.degraded;
  }
  if (options.dryRun !== true) io.setInterruptMessage?.(INTERRUPTED);
  const result = options.dryRun === true ? preview : await request(io, options, false);
  if (options.json === true) io.stdout.write(renderJson(result));
  else print([...serverLines(result), verdictOf(result, options.dryRun === true)]);
  const hasProblem = serversOf(result).some(({ is_released, problem }) => !is_released || problem !== null);
  return hasProblem ? EXIT.degraded : EXIT.ok;
}

const INTERRUPTED = '\nts: interrupted, but the monitors may still finish. To see the result, repeat the command.\n';

function request(io: Io, { group, reason, force, ...options }: Options, isDryRun: boolean): Promise<ReleaseDocument> {
  const body = { group, reason, force, dry_run: isDryRun };
  return withMonitor(io, options, (client) =>
    client.change('POST', '/api/v1/release', { body, read: releaseDocumentSchema }),
  );
}

function planOf({ groups, warnings }: ReleaseDocument): readonly string[] {
  return [
    ...groups.flatMap(({ group, effects }) =>
      effects.length === 0 ? [] : [`${group}:`, ...effects.map((effect) => `  ${effect}`)],
    ),
    ...warnings.map((warning) => `warning: ${warning}`),
  ];
}

function serverLines({ groups }: ReleaseDocument): readonly string[] {
  return groups.flatMap(({ group, servers }) =>
    servers.map(({ server, is_released, problem }) => {
      const state = `${group}: ${server} is ${is_released ? 'released' : 'not released yet'}`;
      return problem === null
        ? `${state}.`
        : `${state}${is_released ? ', but' : ':'} ${problem.replace(`${server} `, 'it ')}`;
    }),
  );
}

function verdictOf(result: ReleaseDocument, isDryRun: boolean): string {
  const names = result.groups.filter(({ effects }) => effects.length > 0).map(({ group }) => group);
  if (isDryRun && names.length > 0) return 'Nothing was changed: this was a dry run.';
  if (!result.done)
    return 'The monitors keep trying. Fix the causes, and repeat the command before you remove Quorate.';
  return names.length === 0 ? 'Nothing to change.' : `Quorate no longer manages ${names.join(', ')}.`;
}

function serversOf({ groups }: ReleaseDocument) {
  return groups.flatMap(({ servers }) => servers);
}
