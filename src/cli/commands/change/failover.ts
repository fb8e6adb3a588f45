import { AppError, EXIT } from '../../../platform/errors.js';
import { askDiagnosis, askFailover, askFailoverPreview, askGroups, askOnlyGroup } from '../../client/questions.js';
import { findServer } from '../../client/find-server.js';
import { CHANGE_GOES_ON, type Io } from '../../terminal/io.js';
import { renderDone } from '../../terminal/json-output.js';
import type { FailoverOptions } from '../../client/options.js';
import { askMonitors } from '../../client/session.js';
import { addServer } from './add-server.js';
import { forcePromotion } from './force-promotion.js';
import { stepDown } from './step-down.js';
import { readTime, waitUntil } from './wait-until.js';

/** `ts failover [ADDRESS]`: moves the master to this server, or to the best replica; now, or at a time. */
export async function failover(io: Io, address: string | undefined, options: FailoverOptions): Promise<number> {
  if (options.here === true && (address !== undefined || options.acceptLoss !== undefined || options.force === true)) {
    throw new AppError('E_USAGE', '--here cannot be used with an address, --accept-loss or --force', {
      hint: 'It moves each master of this host to the best replica, and loses nothing.',
    });
  }
  if (options.force === true) return forcePromotion(io, address, options);
  const { at, ...now } = options;
  const move = (how: FailoverOptions): Promise<number> =>
    address !== undefined ? moveTo(io, address, how) : how.here === true ? stepDown(io, how) : moveToBest(io, how);
  if (at === undefined) return move(now);
  const atUnixMs = readTime(at, Date.now());
  // Report mistakes before the wait, while the operator still reads the terminal.
  const exitCode = await move({ ...now, dryRun: true });
  if (now.dryRun === true) return exitCode;
  // Only those who may make changes get this answer.
  await askMonitors(io, options, askDiagnosis);
  await waitUntil(io, atUnixMs);
  io.setLastWords?.(CHANGE_GOES_ON);
  return move(now);
}

async function moveToBest(io: Io, options: FailoverOptions): Promise<number> {
  const acceptLossBytes = readBytes(options.acceptLoss ?? '0');
  const ask = options.dryRun === true ? askFailoverPreview : askFailover;
  const done = await askMonitors(io, options, async (client) =>
    ask(client, await askOnlyGroup(client, options.group), acceptLossBytes),
  );
  io.stdout.write(renderDone(done, options));
  return EXIT.ok;
}

/** Puts the server first in the order; the others stay in theirs. */
async function moveTo(io: Io, address: string, options: FailoverOptions): Promise<number> {
  if (options.acceptLoss !== undefined) {
    throw new AppError('E_USAGE', '--accept-loss cannot be used with an address', {
      hint: `A switchover loses nothing. To replace a lost master with this server: ts failover ${address} --force`,
    });
  }
  const order = await askMonitors(io, options, async (client) => {
    const groups = await askGroups(client, await askOnlyGroup(client, options.group));
    const { group, server } = findServer(groups, address);
    return [server.server, ...group.order.filter((name) => name !== server.server)];
  });
  return addServer(io, order, options);
}

function readBytes(text: string): number {
  const bytes = Number(text);
  if (/^\d+$/.test(text) && Number.isSafeInteger(bytes)) return bytes;
  throw new AppError('E_USAGE', `--accept-loss needs a whole number of bytes, not "${text}"`, {
    hint: 'Leave it out to lose nothing.',
  });
}
