// `ts config edit`: opens the cluster configuration in an editor, shows the differences, and asks before it applies them.

import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import type { ConfigDocument } from '../../../api/config.js';
import { completed } from '../../../config/cluster/applied-files.js';
import { requireShared } from '../../../config/cluster/proposal.js';
import { readConfigFile } from '../../../config/read.js';
import { AppError, EXIT } from '../../../platform/errors.js';
import { printableLines } from '../../../platform/values/printable.js';
import { fetchConfig, requestConfig } from '../../client/cluster-config.js';
import { withMonitor } from '../../client/session.js';
import { confirm } from '../../terminal/confirm.js';
import type { Io } from '../../terminal/io.js';
import { printChange, type Options } from './change.js';
import { readProposalFile } from './proposal-file.js';
import { addedRights, bodyOf } from './proposal.js';
import { configText } from './show.js';

/** `resumed` is the text of an earlier edit. The text is deleted only when nothing in it remains to be applied. */
export async function editInEditor(io: Io, options: Options, resumed: string | undefined): Promise<number> {
  if (options.yes !== true && options.dryRun !== true && (io.openTerminal?.() ?? null) === null) {
    throw new AppError('E_USAGE', 'ts config edit needs a terminal to ask for confirmation', {
      hint: 'In a script, use ts config set KEY VALUE or ts config apply FILE, or add --yes.',
    });
  }
  const current = await withMonitor(io, options, fetchConfig);
  const text =
    resumed === undefined ? configText(current) : readConfigFile(resumed, 'Omit the file to start anew.').text;
  const file = join(mkdtempSync(join(tmpdir(), 'quorate-')), 'cluster.yaml');
  writeFileSync(file, text);
  const kept = `Your text is in ${file}. To continue with it, run: ts config edit ${file}`;
  try {
    if (await editAndApply(io, options, { file, base: current })) rmSync(dirname(file), { recursive: true });
    else io.stderr.write(`Nothing was changed. ${kept}\n`);
    return EXIT.ok;
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    throw new AppError(error.code, error.message, { cause: error, hint: `${error.hint}\n${kept}`.trim() });
  }
}

interface Draft {
  readonly file: string;
  /** The revision that the text is based on. */
  readonly base: ConfigDocument;
}

/** Returns false if the text has changes that were not applied. */
async function editAndApply(io: Io, options: Options, { file, base }: Draft): Promise<boolean> {
  // The operator sees the consequences with the changes, and confirms them together.
  const submit = (dryRun: boolean) => {
    const configuration = readProposalFile(file);
    requireShared(completed(configuration, base.configuration));
    const proposal = { configuration, rights: addedRights(configuration, configuration, base.configuration) };
    return withMonitor(io, options, async (client) => {
      const body = await bodyOf(io, { ...options, dryRun }, proposal, {
        monitor: client.monitor,
        publicKey: base.public_key,
      });
      return requestConfig(client, base.revision, body, { ...options, yes: true, dryRun });
    });
  };
  for (;;) {
    runEditor(io, file);
    try {
      const result = await submit(options.yes !== true || options.dryRun === true);
      printChange(io, options, result);
      if (result.done || result.changes.length === 0) return true;
      if (options.dryRun === true || !(await confirm(io, 'Apply these changes?'))) return false;
      const applied = await submit(false);
      printChange(io, options, options.json === true ? applied : { ...applied, changes: [], warnings: [] });
      return true;
    } catch (error) {
      if (!(error instanceof AppError) || error.code !== 'E_CONFIG' || options.yes === true) throw error;
      if (!(await confirm(io, `${printableLines(error.message)}\nEdit it again?`))) throw error;
    }
  }
}

/** The variable is a shell command, as for git and crontab. */
function runEditor({ env }: Io, file: string): void {
  const editor = env['VISUAL'] || env['EDITOR'] || '"$(command -v editor || echo vi)"';
  const { status } = spawnSync('/bin/sh', ['-c', `${editor} "$1"`, 'sh', file], { stdio: 'inherit', env });
  if (status !== 0) throw new AppError('E_USAGE', 'the editor failed', { hint: 'To use another one, set EDITOR.' });
}
