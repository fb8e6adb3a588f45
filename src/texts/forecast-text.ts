// Describes what would happen if a server or host failed (`ts why`), or if a change were applied (`--dry-run`).

import type { HostLoss, ServerOutlook, Fate, Loss, Preview } from '../../sentinel/index.js';
import { exclusionText } from './exclusion-text.js';
import { backoffText, pauseText } from './maintenance-text.js';
import { stopText } from './status-text.js';
import { voterCountText } from './voting-text.js';
import { durationText, sizeText } from '../platform/values/measure-text.js';
import { printable } from '../platform/values/printable.js';

/** Whether a server would be promoted now; the server is the subject of the sentence. */
export function prospectText(prospect: ServerOutlook): string {
  switch (prospect.kind) {
    case 'isMaster':
      return 'is the master';
    case 'successor':
      return `${prospect.rank === 1 ? 'would take over' : `is number ${prospect.rank} in line`}${lastResortText(prospect)}`;
    case 'excluded':
      return `cannot take over: ${exclusionText(prospect)}`;
  }
}

function lastResortText({ pastFailure }: Extract<ServerOutlook, { readonly kind: 'successor' }>): string {
  if (pastFailure === undefined) return '';
  const what =
    pastFailure.cause === 'unfence-failed' ? `could not be unfenced (${pastFailure.reason})` : 'failed repeatedly';
  return `, as a last resort: as master it ${what}`;
}

export function lossText(loss: HostLoss): string {
  switch (loss.kind) {
    case 'masterStays':
      return `${loss.master} remains the master${refusalText(loss)}`;
    case 'masterReplaced':
      return `${loss.master} takes over${refusalText(loss)}`;
    case 'noSuccessor':
      return `writes stop: ${noReplicaText(loss)}`;
    case 'paused':
      return `writes stop until you run ts failover. ${pauseText(loss)}`;
    case 'masterNotStopped':
      return `writes stop until you run ts failover ${loss.successor} --force, because the master has no armed watchdog`;
    case 'backoff':
      return `writes stop until the backoff expires or you run ts failover. ${backoffText(loss)}`;
    case 'quorumLost': {
      const counts = voterCountText(loss.counts);
      return loss.master === null
        ? `writes stop: ${counts}`
        : `${loss.master} remains the master, but failover is impossible: ${counts}`;
    }
  }
}

function refusalText({ stop }: Extract<HostLoss, { readonly stop: unknown }>): string {
  return stop === null ? '' : `, but refuses writes (${stopText(stop)})`;
}

function noReplicaText({ replicas }: Extract<HostLoss, { readonly kind: 'noSuccessor' }>): string {
  if (replicas.length === 0) return 'there is no other server';
  return replicas.map((replica) => `${replica.server} cannot take over: ${exclusionText(replica)}`).join('; ');
}

type Change = Exclude<Preview, { readonly kind: 'answered' }>;

/** The effect and cost of a request. `cautions` are additional warnings from the engine. */
export function previewText(
  preview: Change,
  cautions: readonly { readonly text: string; readonly isLoss: boolean }[] = [],
): string {
  const isLossless = cautions.every(({ isLoss }) => !isLoss);
  return [changeText(preview, isLossless), ...cautions.map(({ text }) => printable(text))].join(' ');
}

function changeText(preview: Change, isLossless: boolean): string {
  switch (preview.kind) {
    case 'switchover':
      return (
        `${preview.master} would become the master, replacing ${preview.former}. ` +
        `Writes would pause until it has caught up${isLossless ? ', and none would be lost' : ''}. After ${durationText(preview.timeoutMs)} the switchover would be rolled back.`
      );
    case 'promotion':
      return `${preview.master} would be promoted${formerText(preview)}. ${dataLossText(preview)}`;
    case 'forcedPromotion': {
      const former = preview.former === preview.master ? '' : formerText(preview);
      return `${preview.master} would be promoted by force${former}. ${forcedLossText(preview)}`;
    }
    case 'reset':
      return resetText(preview);
    case 'newOrder':
      return `The order would be ${preview.order.join(', ')}; ${preview.master} would remain the master.`;
  }
}

type Promotion = Extract<Preview, { readonly kind: 'promotion' }>;

function formerText({ former }: Pick<Promotion, 'former'>): string {
  return former === null ? '' : ` to replace ${former}, which is down`;
}

function dataLossText({ missingBytes }: Pick<Promotion, 'missingBytes'>): string {
  return missingBytes === 0
    ? 'It has all known writes.'
    : `It is missing ${sizeText(missingBytes)} of writes, which would be lost.`;
}

function resetText({ lost, voters, master, promotion, waitMs }: Extract<Preview, { readonly kind: 'reset' }>): string {
  const role =
    promotion === null
      ? `${master} would remain the master.`
      : `${master} would be promoted. ${forcedLossText(promotion)}`;
  return (
    `The hosts of ${lost.join(', ')} would be removed after ${durationText(waitMs)} of silence. Only ${voters.join(', ')} would vote. ${role} ` +
    'Any writes that those hosts accepted after the last contact would be lost. ' +
    'Make sure that they are shut down and stay down: if they are only partitioned, there will be two masters.'
  );
}

function forcedLossText({ data, missingBytes, neverPromote, others }: Loss): string {
  const own = data === 'comparable' ? dataLossText({ missingBytes: missingBytes ?? 0 }) : DATA[data];
  const barred = neverPromote === true ? ['It is listed in never_promote.'] : [];
  return [...barred, own, ...others.map(({ server, fate }) => `${server} ${FATES[fate]}.`)].join(' ');
}

const DATA = {
  none: 'It has no data: the group would continue empty.',
  unknown: 'It has data of unknown age: any number of acknowledged writes may be lost.',
  stateless: 'Quorate tracks no data for this group.',
};

const FATES: Readonly<Record<Fate, string>> = {
  saved: 'would become its replica after any diverged writes are saved (ts lost list)',
  'saved-on-return': 'is unreachable; any diverged writes are saved when it returns',
  overwritten: 'would be overwritten without being saved: back it up first if you need its data',
};
