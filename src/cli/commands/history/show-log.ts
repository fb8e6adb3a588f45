import type { EventDocument } from '../../../api/event.js';
import { EXIT } from '../../../platform/errors.js';
import { pause, systemTimers } from '../../../platform/timers.js';
import type { MonitorClient } from '../../client/monitor-client.js';
import type { LogOptions } from '../../client/options.js';
import { askEvents, askGroupNames } from '../../client/questions.js';
import { askMonitors } from '../../client/session.js';
import { renderEvent } from '../../tables/history-table.js';
import type { Io } from '../../terminal/io.js';
import { printable } from '../../../platform/values/printable.js';

/** How often `--follow` asks for new events, in ms. */
const INTERVAL_MS = 1000;

/** Events that `--follow` asks for. If all of them are new, it asks for ten times as many. */
const USUAL_EVENTS = 100;

/** `ts log`: every event of each group, one line each. */
export async function showLog(io: Io, options: LogOptions): Promise<number> {
  const known = new Set<string>();
  const print = (events: readonly EventDocument[]): void => {
    for (const event of events.toSorted((a, b) => a.at.localeCompare(b.at))) {
      io.stdout.write(`${options.json === true ? JSON.stringify(event) : printable(renderEvent(event))}\n`);
    }
  };
  const readEvents = async (askGroup: AskGroup): Promise<readonly EventDocument[]> => {
    const groups = await askMonitors(io, options, async (client) => {
      const names = await askGroupNames(client, options.group);
      return Promise.all(names.map((group) => askGroup(client, group)));
    });
    return groups.flat();
  };
  print(await readEvents((client, group) => askFirst({ client, group, known }, options)));
  while (options.follow === true) {
    await pause(io.timers ?? systemTimers, INTERVAL_MS);
    const events = await readEvents((client, group) => askNew({ client, group, known }));
    for (const { id } of events) known.add(id);
    print(events);
  }
  return EXIT.ok;
}

type AskGroup = (client: MonitorClient, group: string) => Promise<readonly EventDocument[]>;

interface Question {
  readonly client: MonitorClient;
  readonly group: string;
  /** The ids of the events that are not new. */
  readonly known: Set<string>;
}

/** The last events, as many as the operator wants. If only a few are wanted, those before them are not new either. */
async function askFirst({ client, group, known }: Question, { last, follow }: LogOptions) {
  const isFew = follow === true && last !== undefined && /^[1-9]\d?$/.test(last);
  const { events } = await askEvents(client, group, isFew ? String(USUAL_EVENTS) : last);
  for (const { id } of events) known.add(id);
  return isFew ? events.slice(-Number(last)) : events;
}

async function askNew({ client, group, known }: Question): Promise<readonly EventDocument[]> {
  for (let most = USUAL_EVENTS; ; most *= 10) {
    const { events } = await askEvents(client, group, String(most));
    const firstKnown = events.findIndex(({ id }) => known.has(id));
    if (firstKnown !== -1 || events.length < most) {
      return events.slice(Math.max(0, firstKnown)).filter(({ id }) => !known.has(id));
    }
  }
}
