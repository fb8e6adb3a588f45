import { EXIT } from '../../../platform/errors.js';
import type { Io } from '../../terminal/io.js';
import { renderJson } from '../../terminal/json-output.js';
import { styleOf } from '../../terminal/style.js';
import { findDivergences } from './lost-histories.js';
import { renderLostTable } from '../../tables/lost-table.js';
import type { ShowOptions } from '../../client/options.js';
import { printable } from '../../../platform/values/printable.js';

/** `ts lost list`: the lost histories on all hosts. */
export async function lostList(io: Io, options: ShowOptions): Promise<number> {
  const { found, silent } = await findDivergences(io, options);
  if (options.json === true) {
    io.stdout.write(renderJson({ lost: found.map(({ monitor, entry }) => ({ monitor, ...entry })), silent }));
  } else {
    io.stdout.write(renderLostTable(found, styleOf(io, options)));
    for (const { monitor, reason } of silent) io.stderr.write(`${printable(`${monitor} may have more: ${reason}`)}\n`);
  }
  return silent.length === 0 ? EXIT.ok : EXIT.degraded;
}
