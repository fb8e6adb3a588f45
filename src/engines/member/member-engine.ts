// The common base of the `app`, `command` and `service` engines, whose servers only the local monitor can query. Other
// monitors relay their probes through it.

import { hostOf, type ActionResult, type ProbeResult, type ServerId } from '../../../sentinel/index.js';
import { pause, type Timers } from '../../platform/timers.js';
import type { Caller, EngineSettings, Home } from '../contract/engine-kind.js';
import type { Checkpoint, Engine, EngineServer, GroupNote, LeaseNote } from '../contract/engine.js';
import { memberStateSchema, positionAt, resultOf, type MemberState } from './member-state.js';

export type Actions = Pick<
  EngineServer,
  'promote' | 'fence' | 'unfence' | 'follow' | 'hold' | 'resume' | 'stop' | 'runJob' | 'isUnblockable'
>;

/** The local server. */
export interface LocalMember {
  readonly actions: Actions;
  readState(timeoutMs: number): Promise<MemberState>;
  noteGroup?(group: GroupNote): void;
  noteLease?(lease: LeaseNote): void;
  useCheckpoint?(checkpoint: Checkpoint): void;
  start(): Promise<void>;
  close(): void;
}

/** The times and `joinsAsStandby` change while the engine runs, so they must be read at each use. */
export interface MemberContext {
  readonly server: ServerId;
  readonly home: Home;
  readonly timers: Timers;
  readonly leaseMs: number;
  /** Whether a joining program becomes a standby without a command from the monitors. */
  readonly joinsAsStandby: boolean;
  /** The heartbeat interval. */
  readonly periodMs: number;
  /** Triggers an immediate probe. */
  readonly onChange: () => void;
}

type MemberSettings = Pick<EngineSettings, 'servers' | 'downAfterMs' | 'lease' | 'rejoin'>;

export interface MemberEngineOptions {
  readonly settings: MemberSettings;
  readonly caller: Caller;
  readonly createLocal: (context: MemberContext) => LocalMember;
  /** Observes each server's state, and may extend its report. */
  readonly complete?: (server: ServerId, state: MemberState, result: ProbeResult) => ProbeResult;
}

const RELAYED_TIMEOUT_MS = 1000;
const GAP_MS = 4;

export function createMemberEngine(options: MemberEngineOptions): Engine<MemberSettings> {
  const { caller, createLocal, complete } = options;
  let { settings } = options;
  const { home, timers } = caller;
  const localServer = settings.servers?.find((server) => hostOf(server).replace(/^\[|]$/g, '') === home?.address);
  const listeners = new Set<() => void>();
  const onChange = (): void => listeners.forEach((listener) => listener());
  const context = home && localServer && { server: localServer, home, timers, onChange, ...variablePart(settings) };
  const local = context && createLocal(context);
  if (local !== undefined) home?.relay?.serve(() => local.readState(RELAYED_TIMEOUT_MS));
  const readState = async (server: ServerId, timeoutMs: number): Promise<MemberState> => {
    if (server === localServer && local !== undefined) return local.readState(timeoutMs);
    return memberStateSchema.safeParse(await home?.relay?.ask(server, timeoutMs)).data ?? { kind: 'silent' };
  };
  return {
    attach: (server) => {
      let answeredAtMs = Number.NEGATIVE_INFINITY;
      const probe = async (timeoutMs: number): Promise<ProbeResult> => {
        // A probe may need no I/O, so back-to-back probes could starve the event loop.
        if (timers.nowMs() - answeredAtMs < GAP_MS) await pause(timers, GAP_MS);
        const state = await readState(server, timeoutMs);
        answeredAtMs = timers.nowMs();
        const result = resultOf(state);
        return complete?.(server, state, result) ?? result;
      };
      return {
        server,
        probe,
        ping: probe,
        ...((server === localServer ? local?.actions : undefined) ?? refusedActions(server)),
        // An inactive server rejects clients on its own.
        dismiss: () => Promise.resolve({ isDone: true, position: null }),
        onConnectionLost: (listener) => void (server === localServer && listeners.add(listener)),
        close: () => {
          if (server === localServer) listeners.clear();
          return Promise.resolve(void home?.identities?.delete(server));
        },
      };
    },
    noteGroup: (group) => local?.noteGroup?.(group),
    useCheckpoint: (checkpoint) => local?.useCheckpoint?.(checkpoint),
    reconfigure: (changed) => void (settings = changed),
    noteLease: (note) => {
      if (context !== undefined) Object.assign(context, variablePart(settings, note.lengthMs));
      local?.noteLease?.(note);
    },
    start: async () => await local?.start(),
    close: () => Promise.resolve(local?.close()),
  };
}

function variablePart({ downAfterMs = 5000, lease, rejoin }: MemberSettings, leaseMs = lease?.lengthMs ?? downAfterMs) {
  return { leaseMs, periodMs: Math.min(1000, downAfterMs / 4, leaseMs / 4), joinsAsStandby: rejoin !== 'manual' };
}

export function doneAt(offset: number | null): Extract<ActionResult, { isDone: true }> {
  return { isDone: true, position: positionAt(offset) };
}

function refusedActions(server: ServerId): Actions {
  const refuse = () =>
    Promise.resolve({ isDone: false, reason: `${server} is on another host`, server: 'answers' } as const);
  return {
    promote: refuse,
    fence: refuse,
    unfence: refuse,
    follow: refuse,
    hold: refuse,
    resume: refuse,
    stop: refuse,
  };
}
