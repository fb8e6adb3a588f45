import { EXIT } from '../../../platform/errors.js';
import type { Io } from '../../terminal/io.js';
import { renderJson } from '../../terminal/json-output.js';
import { findDivergence } from './lost-histories.js';
import { renderLostDetail } from '../../tables/lost-table.js';
import type { ShowOptions } from '../../client/options.js';

/** `ts lost show`: all about one kept history. */
export async function lostShow(io: Io, id: string, options: ShowOptions): Promise<number> {
  const { monitor, entry } = await findDivergence(io, options, id);
  io.stdout.write(options.json === true ? renderJson({ monitor, ...entry }) : renderLostDetail(monitor, entry));
  return EXIT.ok;
}
