import { AppError, EXIT } from '../../../platform/errors.js';
import { askEveryMonitor } from '../../client/every-monitor.js';
import type { Io } from '../../terminal/io.js';
import type { GroupOptions } from '../../client/options.js';
import { groupPath } from '../../client/questions.js';
import { doneDocumentSchema } from '../../../api/change.js';

export interface GiveUpOptions extends GroupOptions {
  readonly yesLoseHistory?: boolean;
}

/** `ts lost give-up`: lets a server follow although its history could not be kept. The loss must be confirmed. */
export async function lostGiveUp(io: Io, server: string, options: GiveUpOptions): Promise<number> {
  if (options.yesLoseHistory !== true) {
    throw new AppError('E_USAGE', `writes that only ${server} holds would be destroyed`, {
      hint: `To confirm: ts lost give-up ${server} --yes-lose-history`,
    });
  }
  const said = await askEveryMonitor(io, options, (client, group) =>
    client.change('POST', `${groupPath(group)}/give-up`, { body: { server }, read: doneDocumentSchema }),
  );
  const failures: AppError[] = [];
  for (const { answer } of said) {
    if (answer instanceof AppError) failures.push(answer);
    else io.stdout.write(`${answer.text}\n`);
  }
  const worst = failures.find(({ code }) => code !== 'E_NO_DIVERGED_WRITES') ?? failures[0];
  if (failures.length === said.length && worst !== undefined) throw worst;
  return EXIT.ok;
}
