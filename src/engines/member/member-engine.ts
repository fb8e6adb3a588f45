import { hostOf, type ActionResult, type ProbeResult, type ServerId } from '../../../sentinel/index.js';
import { pause, type Timers } from '../../platform/timers.js';
import type { Caller, EngineSettings, Home } from '../contract/engine-kind.js';
import type { Engine, EngineServer, GroupNote, LeaseNote } from '../contract/engine.js';
import { memberStateSchema, positionAt, resultOf, type MemberState } from './member-state.js';

/** Everything that changes a server. */
export type Actions = Pick<
  EngineServer,
  'promote' | 'fence' | 'unfence' | 'follow' | 'hold' | 'resume' | 'stop' | 'isUnblockable'
>;

/** The server on the monitor's own host, behind a program that asks the monitor. */
export interface OwnMember {
  readonly actions: Actions;
  look(timeoutMs: number): Promise<MemberState>;
  noteGroup?(group: GroupNote): void;
  noteLease(lease: LeaseNote): void;
  start(): Promise<void>;
  close(): void;
}

/** What such a server needs to know. */
export interface MemberPlace {
  readonly server: ServerId;
  readonly home: Home;
  readonly timers: Timers;
  readonly leaseMs: number;
  /** Whether a program that joins may be taken for a standby without an order of the monitors. */
  readonly joinsAsStandby: boolean;
  /** How often the program is asked for a sign of life, in ms. */
  readonly periodMs: number;
  /** Makes the monitor probe the server at once. */
  readonly onChange: () => void;
}

export interface MemberEngineOptions {
  readonly settings: Pick<EngineSettings, 'servers' | 'downAfterMs' | 'lease' | 'rejoin'>;
  readonly caller: Caller;
  readonly createOwn: (place: MemberPlace) => OwnMember;
  /** Sees the state of each server, and may add to its report. */
  readonly complete?: (server: ServerId, state: MemberState, result: ProbeResult) => ProbeResult;
}

const RELAYED_TIMEOUT_MS = 1000;
const GAP_MS = 4;

/** An engine whose servers only the monitor on their own host can ask. The other monitors ask that monitor. */
export function createMemberEngine({ settings, caller, createOwn, complete }: MemberEngineOptions): Engine {
  const { home, timers } = caller;
  const { servers = [], downAfterMs = 5000, lease } = settings;
  const ownServer = servers.find((server) => hostOf(server).replace(/^\[|]$/g, '') === home?.address);
  const listeners = new Set<() => void>();
  const onChange = (): void => listeners.forEach((listener) => listener());
  const times = { timers, leaseMs: lease?.lengthMs ?? downAfterMs, periodMs: Math.min(1000, downAfterMs / 4) };
  const joinsAsStandby = settings.rejoin !== 'manual';
  const own = home && ownServer && createOwn({ server: ownServer, home, onChange, joinsAsStandby, ...times });
  if (own !== undefined) home?.relay?.serve(() => own.look(RELAYED_TIMEOUT_MS));
  const lookAt = async (server: ServerId, timeoutMs: number): Promise<MemberState> => {
    if (server === ownServer && own !== undefined) return own.look(timeoutMs);
    return memberStateSchema.safeParse(await home?.relay?.ask(server, timeoutMs)).data ?? { kind: 'silent' };
  };
  return {
    attach: (server) => {
      let answeredAtMs = Number.NEGATIVE_INFINITY;
      const probe = async (timeoutMs: number): Promise<ProbeResult> => {
        // The answer may need no I/O. Probes that follow each other at once would then keep all messages waiting.
        if (timers.nowMs() - answeredAtMs < GAP_MS) await pause(timers, GAP_MS);
        const state = await lookAt(server, timeoutMs);
        answeredAtMs = timers.nowMs();
        const result = resultOf(state);
        return complete?.(server, state, result) ?? result;
      };
      return {
        server,
        probe,
        pulse: probe,
        ...((server === ownServer ? own?.actions : undefined) ?? refusedActions(server)),
        // A server that does not work refuses its clients by itself.
        dismiss: () => Promise.resolve({ isDone: true, position: null }),
        onConnectionLost: (listener) => void (server === ownServer && listeners.add(listener)),
        close: () => {
          if (server === ownServer) listeners.clear();
          return Promise.resolve(void home?.identities?.delete(server));
        },
      };
    },
    noteGroup: (group) => own?.noteGroup?.(group),
    noteLease: (note) => own?.noteLease(note),
    start: async () => await own?.start(),
    close: () => Promise.resolve(own?.close()),
  };
}

/** The end of an action that has succeeded. */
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
