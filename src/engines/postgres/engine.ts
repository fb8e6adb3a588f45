// The engine for PostgreSQL 13 and later. It probes every server, and controls the local one through its agent.

import type { ActionResult, ProbeResult, ServerId } from '../../../sentinel/index.js';
import { splitAddress } from '../../platform/endpoint/host-port.js';
import type { Engine, EngineServer, GroupNote } from '../contract/engine.js';
import type { Caller } from '../contract/engine-kind.js';
import { agentSocket } from './agent-link/protocol.js';
import type { PostgresGroup } from './host/keys.js';
import type { CommitSettings } from './sql/prober.js';
import { LocalServer } from './local-server.js';
import { changePassword } from './password-change.js';
import { ClientCheck } from './sql/client-check.js';
import { Prober } from './sql/prober.js';
import { loginOf } from './sql/session.js';

export function createPostgresEngine(settings: PostgresGroup, caller: Caller): Engine<PostgresGroup> {
  const { clientName, home, timers } = caller;
  let { postgres } = settings.engineKeys;
  let group: GroupNote | null = null;
  const commits = (): CommitSettings => ({
    acknowledgements: group?.policy?.acknowledgements ?? postgres?.acknowledgements ?? 0,
    when_alone: postgres?.when_alone ?? 'wait',
  });
  let local: LocalServer | null = null;
  const attach = (server: ServerId): EngineServer => {
    const listeners = new Set<() => void>();
    const onLost = (): void => listeners.forEach((listener) => listener());
    const isRemote = home?.address !== splitAddress(server).host;
    const login = { ...loginOf(settings), localAddress: caller.localAddress };
    const prober = new Prober({
      server,
      login,
      clientName,
      commits,
      isRemote,
      timers,
      onLost,
    });
    const onConnectionLost = (listener: () => void): void => void listeners.add(listener);
    if (home === undefined || isRemote) {
      const advise = async (timeoutMs: number) =>
        (await import('./advice/advise.js')).adviseOn({ settings, server, timeoutMs, timers });
      return { ...remoteServer(server, prober, home !== undefined), onConnectionLost, advise };
    }
    const agent = { socket: agentSocket(home), timers };
    const clientCheck = new ClientCheck({ server, login: loginOf(settings), timers });
    return (local = new LocalServer({
      server,
      prober,
      clientCheck,
      agent,
      group: () => group,
      commits,
      onConnectionLost,
      changePassword: (change) => changePassword({ login, timers }, server, change),
    }));
  };
  return {
    attach,
    cautions: async (change) => {
      if (home === undefined) return [];
      const { cautionsOf } = await import('./advice/cautions.js');
      return cautionsOf({ socket: agentSocket(home), login: loginOf(settings), timers }, change);
    },
    reconfigure: (changed) => void ({ postgres } = changed.engineKeys),
    noteGroup: (note) => {
      group = note;
      local?.pollAgent();
    },
  };
}

/**
 * If a postmaster is killed, its port refuses connections while existing sessions still commit. Only the local monitor
 * can prove that they are gone, so in a led group a remote refusal counts as silence.
 */
function remoteServer(server: ServerId, prober: Prober, isLed: boolean): Omit<EngineServer, 'onConnectionLost'> {
  const distrustRefusal = (result: ProbeResult): ProbeResult =>
    isLed && result.kind === 'refused' ? { kind: 'silent' } : result;
  const failure = { isDone: false, reason: `${server} can be changed only by the monitor on its host` } as const;
  const refuse = (): Promise<ActionResult> => Promise.resolve(failure);
  return {
    server,
    probe: (timeoutMs) => prober.probe('report', timeoutMs).then(distrustRefusal),
    ping: (timeoutMs) => prober.probe('ping', timeoutMs).then(distrustRefusal),
    promote: refuse,
    fence: () => Promise.resolve({ ...failure, server: 'answers' }),
    dismiss: refuse,
    unfence: refuse,
    follow: refuse,
    hold: refuse,
    resume: refuse,
    stop: refuse,
    close: () => Promise.resolve(prober.close()),
  };
}
