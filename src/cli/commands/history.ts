// The commands that explain what happened to a group: `why` and `history`.

import { EXIT } from '../../platform/errors.js';
import { withMonitor } from '../client/session.js';
import { resolveGroupNames, fetchHistory, fetchEvents, fetchGroups, fetchWhy } from '../client/requests.js';
import { renderHistory, renderEvent, renderWhy } from '../tables/history-table.js';
import type { Io } from '../terminal/io.js';
import { renderJson, renderJsonLine } from '../terminal/json-output.js';
import { styleOf } from '../terminal/style.js';
import { printable } from '../../platform/values/printable.js';
import type { EventDocument } from '../../api/event.js';
import { pause, systemTimers } from '../../platform/timers.js';
import type { MonitorClient } from '../client/monitor-client.js';
import { exitCodeOf } from '../terminal/exit-code.js';
import { defineCommand, GROUP, JSON_OUTPUT, type Entry, type OptionsOf } from './definition.js';

const HISTORY_OPTIONS = {
  ...GROUP,
  '--last <count>': 'number of entries, at most 1000 (default: 100)',
  '--all': 'list every event from every monitor, one per line',
  '--follow': 'keep printing new events; implies --all',
  ...JSON_OUTPUT,
};

type HistoryOptions = OptionsOf<typeof HISTORY_OPTIONS>;

export const HISTORY_COMMANDS: readonly Entry[] = [
  defineCommand({
    name: 'why',
    summary: 'explain the last failover and predict the next',
    example: 'why',
    options: { ...GROUP, ...JSON_OUTPUT },
    async run(io, options) {
      const groups = await withMonitor(io, options, async (client) => {
        const documents = await fetchGroups(client, options.group);
        return Promise.all(
          documents.map(async ({ group, state, notes }) => ({ state, notes, ...(await fetchWhy(client, group)) })),
        );
      });
      const texts = groups.map(
        (each) =>
          (groups.length === 1 ? '' : `Group: ${printable(each.group)}\n`) + renderWhy(each, styleOf(io, options)),
      );
      io.stdout.write(options.json === true ? renderJson({ groups }) : texts.join('\n'));
      return exitCodeOf(groups.map(({ state }) => state));
    },
  }),
  defineCommand({
    name: 'history',
    summary: 'show what happened to a group, when and why',
    example: 'history --last 20',
    options: HISTORY_OPTIONS,
    run: (io, options) => ((options.all ?? options.follow) ? showLog(io, options) : showHistory(io, options)),
  }),
];

async function showHistory(io: Io, options: HistoryOptions): Promise<number> {
  const groups = await withMonitor(io, options, async (client) => {
    const names = await resolveGroupNames(client, options.group);
    return Promise.all(names.map((group) => fetchHistory(client, group, options.last)));
  });
  if (options.json === true) {
    io.stdout.write(renderJson({ groups }));
    return EXIT.ok;
  }
  const texts = groups.map(({ group, history }) => {
    const heading = groups.length === 1 ? '' : `Group: ${printable(group)}\n`;
    return heading + renderHistory(history, styleOf(io, options));
  });
  io.stdout.write(texts.join('\n'));
  return EXIT.ok;
}

/** Polling interval of `--follow`. */
const INTERVAL_MS = 1000;

/** Events fetched per poll. If all of them are new, the poll is repeated with ten times as many. */
const BATCH_SIZE = 100;

async function showLog(io: Io, options: HistoryOptions): Promise<number> {
  const known = new Set<string>();
  const print = (events: readonly EventDocument[]): void => {
    for (const event of events.toSorted((a, b) => a.at.localeCompare(b.at))) {
      io.stdout.write(options.json === true ? renderJsonLine(event) : `${printable(renderEvent(event))}\n`);
    }
  };
  const readEvents = async (fetchGroup: FetchEvents): Promise<readonly EventDocument[]> => {
    const groups = await withMonitor(io, options, async (client) => {
      const names = await resolveGroupNames(client, options.group);
      return Promise.all(names.map((group) => fetchGroup(client, group)));
    });
    return groups.flat();
  };
  print(await readEvents((client, group) => fetchInitial({ client, group, known }, options)));
  while (options.follow === true) {
    await pause(io.timers ?? systemTimers, INTERVAL_MS);
    const events = await readEvents((client, group) => fetchNew({ client, group, known }));
    for (const { id } of events) known.add(id);
    print(events);
  }
  return EXIT.ok;
}

type FetchEvents = (client: MonitorClient, group: string) => Promise<readonly EventDocument[]>;

interface Query {
  readonly client: MonitorClient;
  readonly group: string;
  /** IDs of the events seen so far. */
  readonly known: Set<string>;
}

/** With `--follow`, fetches at least a full batch so that the first poll does not mistake older events for new ones. */
async function fetchInitial({ client, group, known }: Query, { last, follow }: HistoryOptions) {
  const isFew = follow === true && last !== undefined && /^[1-9]\d?$/.test(last);
  const { events } = await fetchEvents(client, group, isFew ? String(BATCH_SIZE) : last);
  for (const { id } of events) known.add(id);
  return isFew ? events.slice(-Number(last)) : events;
}

async function fetchNew({ client, group, known }: Query): Promise<readonly EventDocument[]> {
  for (let count = BATCH_SIZE; ; count *= 10) {
    const { events } = await fetchEvents(client, group, String(count));
    const firstKnown = events.findIndex(({ id }) => known.has(id));
    if (firstKnown !== -1 || events.length < count) {
      return events.slice(Math.max(0, firstKnown)).filter(({ id }) => !known.has(id));
    }
  }
}
