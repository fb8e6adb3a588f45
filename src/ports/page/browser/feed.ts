// The page's connection to the monitor's event stream. It reconnects after a failure, and detects a monitor that has
// stopped responding.

import type { GroupDetails, LiveStatus } from '../../../api/live.js';
import type { GroupOverview } from '../../../api/overview.js';
import type { StatusDocument } from '../../../api/status.js';
import { parseDocument, readDocument, streamUrl, type Login } from './request.js';

/** The latest state received from the monitor. */
export interface LiveState {
  readonly status: StatusDocument;
  /** The selected group; null in the overview, and until all its parts have arrived. */
  readonly details: GroupDetails | null;
  /** The monitor's clock minus the browser's. */
  readonly clockAheadMs: number;
  /** When the last message arrived, by the browser's clock. */
  readonly receivedAtMs: number;
}

interface Feed {
  /** Null before the first message. */
  latest(): LiveState | null;
  /** Whether the last message is too old to be trusted. */
  isStale(): boolean;
  /** Subscribes to the details of a group, or with null to the overview only. */
  select(group: string | null): void;
  /** Why the monitor refuses to be read; empty while a new login is being tried. Null if it does not refuse. */
  refusal(): string | null;
  /** Connects again, after the login has changed. */
  reconnect(): void;
}

const PARTS = ['group', 'change', 'history', 'lag', 'addresses'] as const satisfies readonly (keyof GroupDetails)[];

/** The monitor sends a message every second, but a hidden page receives them much less often. */
const STALE_MS = { visible: 3500, hidden: 180_000 };
const READ_TIMEOUT_MS = 10_000;
const RETRY_MS = 1000;
/** A hidden page polls at this interval instead, because browsers allow only six connections per host. */
const HIDDEN_POLL_MS = 30_000;

/** Calls `onUpdate` after each batch of messages. */
export function openFeed(onUpdate: () => void, login: () => Login | null): Feed {
  const received: Received = { overviews: new Map(), status: null, details: {} };
  let live: LiveState | null = null;
  let refusal: string | null = null;
  let selected: string | null = null;
  let source: EventSource | null = null;
  let timer = 0;
  let visibleSinceMs = Date.now();

  const openIn = (ms: number): void => {
    source?.close();
    clearTimeout(timer);
    timer = setTimeout(() => void open(), ms);
  };
  const open = async (): Promise<void> => {
    const attempt = (timer = setTimeout(openIn, READ_TIMEOUT_MS, 0));
    const url = await streamUrl(pathOf(selected), login());
    if (timer !== attempt) return;
    source = new EventSource(url);
    receive(source, received, (state) => {
      [live, refusal] = [state, null];
      clearTimeout(timer);
      if (document.hidden) openIn(HIDDEN_POLL_MS);
      else timer = setTimeout(openIn, READ_TIMEOUT_MS, 0);
      onUpdate();
    });
    source.addEventListener('error', () => {
      openIn(RETRY_MS);
      void reloadIfOutdated();
      void checkRefusal(login());
    });
  };
  // An event source does not reveal why it failed.
  const checkRefusal = async (tried: Login | null): Promise<void> => {
    const outcome = await readDocument('/api/v1/keys', tried);
    if (outcome.isDone || outcome.code !== 'E_UNAUTHORIZED' || tried !== login()) return;
    refusal = outcome.text;
    onUpdate();
  };
  document.addEventListener('visibilitychange', () => {
    visibleSinceMs = Date.now();
    if (!document.hidden) openIn(0);
  });
  openIn(0);
  return {
    latest: () => live,
    isStale: () => {
      const timeoutMs = document.hidden ? STALE_MS.hidden : STALE_MS.visible;
      return Date.now() - Math.max(live?.receivedAtMs ?? 0, visibleSinceMs) > timeoutMs;
    },
    select: (next) => {
      if (next === selected) return;
      selected = next;
      received.details = {};
      openIn(0);
    },
    refusal: () => refusal,
    reconnect: () => {
      refusal &&= '';
      openIn(0);
    },
  };
}

/** The latest message of each kind. It outlasts a connection. */
interface Received {
  readonly overviews: Map<string, GroupOverview>;
  status: LiveStatus | null;
  details: Partial<GroupDetails>;
}

function receive(source: EventSource, received: Received, onBatch: (state: LiveState) => void): void {
  source.addEventListener('overview', ({ data }: MessageEvent<string>) => {
    const overview = parseDocument<GroupOverview>(data);
    received.overviews.set(overview.group, overview);
  });
  source.addEventListener('status', ({ data }: MessageEvent<string>) => {
    received.status = parseDocument<LiveStatus>(data);
  });
  for (const part of PARTS) {
    source.addEventListener(part, ({ data }: MessageEvent<string>) => {
      received.details = { ...received.details, [part]: parseDocument(data) };
    });
  }
  source.addEventListener('now', ({ data }: MessageEvent<string>) => {
    const { overviews, status, details } = received;
    if (status === null) return;
    const receivedAtMs = Date.now();
    const clockAheadMs = Date.parse(parseDocument<string>(data)) - receivedAtMs;
    const groups = status.groups.flatMap((group) => overviews.get(group) ?? []);
    onBatch({
      status: { ...status, groups },
      details: isComplete(details) ? details : null,
      clockAheadMs,
      receivedAtMs,
    });
  });
}

function pathOf(group: string | null): string {
  return group === null ? '/api/v1/live' : `/api/v1/groups/${encodeURIComponent(group)}/live`;
}

function isComplete(details: Partial<GroupDetails>): details is GroupDetails {
  return PARTS.every((part) => details[part] !== undefined);
}

/** After an upgrade, the monitor no longer serves this version of the script. */
async function reloadIfOutdated(): Promise<void> {
  const response = await fetch(import.meta.url, { method: 'HEAD', cache: 'no-store' }).catch(() => null);
  if (response?.status === 404) location.reload();
}
