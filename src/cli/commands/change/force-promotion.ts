import { parseAddress } from '../../../platform/endpoint/host-port.js';
import { AppError, EXIT } from '../../../platform/errors.js';
import { printable } from '../../../platform/values/printable.js';
import type { FailoverOptions } from '../../client/options.js';
import { askOnlyGroup, groupPath } from '../../client/questions.js';
import { retry } from '../../client/retry.js';
import { askMonitors } from '../../client/session.js';
import type { Io } from '../../terminal/io.js';
import { renderJson } from '../../terminal/json-output.js';
import { doneDocumentSchema } from '../../../api/change.js';
import { factDocumentSchema } from '../../../api/fact.js';

/** After a power cut the monitors vote only when every lease has ended, which can take longer than one request. */
const PATIENCE = { codes: ['E_BUSY', 'E_TIMEOUT'], timeoutMs: 60_000 } as const;

/** `ts failover ADDRESS --force`: shows what may be lost, and with `--yes` promotes the server whatever data it has. */
export async function forcePromotion(io: Io, address: string | undefined, options: FailoverOptions): Promise<number> {
  if (address === undefined || options.at !== undefined || options.acceptLoss !== undefined) {
    throw new AppError('E_USAGE', '--force needs the address of a server, and takes neither --at nor --accept-loss', {
      hint: 'For example: ts failover 10.0.0.6 --force',
    });
  }
  parseAddress(address);
  const path = groupPath(await askMonitors(io, options, (client) => askOnlyGroup(client, options.group)));
  const preview = await retry(io, PATIENCE, () =>
    askMonitors(io, options, (client) =>
      client.get(`${path}/preview?force=${encodeURIComponent(address)}`, factDocumentSchema),
    ),
  );
  const finish = (done: boolean, text: string): number => {
    io.stdout.write(options.json === true ? renderJson({ done, text, preview }) : `${printable(text)}\n`);
    return EXIT.ok;
  };
  if (options.dryRun === true) return finish(false, preview.text);
  if (preview.kind === 'master-settled') return finish(true, preview.text);
  if (options.yes !== true) {
    throw new AppError('E_USAGE', preview.text, { hint: 'To confirm, repeat the command with --yes.' });
  }
  if (options.json !== true) io.stdout.write(`${printable(preview.text)}\n`);
  const change = { body: { force: address }, read: doneDocumentSchema };
  const { text } = await retry(io, PATIENCE, () =>
    askMonitors(io, options, (client) => client.change('POST', `${path}/failover`, change)),
  );
  return finish(true, text);
}
