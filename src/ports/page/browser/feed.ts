import type { GroupDetails, GroupOverview } from '../../../api/live.js';
import { readDocument } from './pieces/read-document.js';

/** What the monitor has sent. */
export interface News {
  /** All groups, in the order of the configuration. */
  readonly overviews: readonly GroupOverview[];
  /** The group that is looked at; null in the overview, and until it has come. */
  readonly details: GroupDetails | null;
  /** Time of the monitor minus time of this browser, in ms. */
  readonly clockAheadMs: number;
  /** When the last message came, by the clock of this browser. */
  readonly heardAtMs: number;
}

/** A connection to the monitor. It is made again when it fails. */
export interface Feed {
  /** Null before the first message. */
  news(): News | null;
  /** Whether the monitor has been silent for too long, so that the news are old. */
  isSilent(): boolean;
  /** Asks for everything about this group, or with null only for the overview. */
  look(group: string | null): void;
}

const PARTS = ['group', 'change', 'history', 'lag', 'addresses'] as const satisfies readonly (keyof GroupDetails)[];

/** The monitor sends something every second. A page that nobody sees hears that late. */
const SILENT_MS = { shown: 3500, hidden: 180_000 };
const GIVE_UP_MS = 10_000;
const RETRY_MS = 1000;
/** A page that nobody sees asks only this often: a browser opens only six connections to a monitor. */
const HIDDEN_MS = 30_000;

/** `onNews` is called for each message. */
export function openFeed(onNews: () => void): Feed {
  const overviews = new Map<string, GroupOverview>();
  let details: Partial<GroupDetails> = {};
  let news: News | null = null;
  let looksAt: string | null = null;
  let source: EventSource | null = null;
  let timer = 0;
  let shownAtMs = Date.now();

  const openIn = (ms: number): void => {
    source?.close();
    clearTimeout(timer);
    timer = setTimeout(open, ms);
  };
  const open = (): void => {
    source = new EventSource(pathOf(looksAt));
    timer = setTimeout(openIn, GIVE_UP_MS, 0);
    source.addEventListener('overview', ({ data }: MessageEvent<string>) => {
      const overview = readDocument<GroupOverview>(data);
      overviews.set(overview.group, overview);
    });
    for (const part of PARTS) {
      source.addEventListener(part, ({ data }: MessageEvent<string>) => {
        details = { ...details, [part]: readDocument(data) };
      });
    }
    source.addEventListener('now', ({ data }: MessageEvent<string>) => {
      const heardAtMs = Date.now();
      const clockAheadMs = Date.parse(readDocument<string>(data)) - heardAtMs;
      const complete = isComplete(details) ? details : null;
      news = { overviews: [...overviews.values()], details: complete, clockAheadMs, heardAtMs };
      clearTimeout(timer);
      if (document.hidden) openIn(HIDDEN_MS);
      else timer = setTimeout(openIn, GIVE_UP_MS, 0);
      onNews();
    });
    source.addEventListener('error', () => {
      openIn(RETRY_MS);
      void reloadIfOutdated();
    });
  };
  document.addEventListener('visibilitychange', () => {
    shownAtMs = Date.now();
    if (!document.hidden) openIn(0);
  });
  openIn(0);
  return {
    news: () => news,
    isSilent: () => {
      const timeoutMs = document.hidden ? SILENT_MS.hidden : SILENT_MS.shown;
      return Date.now() - Math.max(news?.heardAtMs ?? 0, shownAtMs) > timeoutMs;
    },
    look: (next) => {
      if (next === looksAt) return;
      looksAt = next;
      details = {};
      openIn(0);
    },
  };
}

function pathOf(group: string | null): string {
  return group === null ? '/api/v1/live' : `/api/v1/groups/${encodeURIComponent(group)}/live`;
}

function isComplete(details: Partial<GroupDetails>): details is GroupDetails {
  return PARTS.every((part) => details[part] !== undefined);
}

/** A monitor of another version has other files for this page. */
async function reloadIfOutdated(): Promise<void> {
  const answer = await fetch(import.meta.url, { method: 'HEAD', cache: 'no-store' }).catch(() => null);
  if (answer?.status === 404) location.reload();
}
