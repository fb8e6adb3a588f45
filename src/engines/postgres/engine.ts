// The engine for PostgreSQL 13 and later. It probes every server, and controls the local one through its agent.

import type { ActionResult, ProbeResult, ServerId } from '../../../sentinel/index.js';
import { splitAddress } from '../../platform/endpoint/host-port.js';
import { within, type Timers } from '../../platform/timers.js';
import type { Engine, EngineServer, GroupNote } from '../contract/engine.js';
import type { Caller } from '../contract/engine-kind.js';
import { AgentGuard } from './agent-link/client.js';
import { agentSocket, type SharedSettings } from './agent-link/protocol.js';
import type { PostgresGroup } from './host/keys.js';
import { addressesOf } from './host/site.js';
import type { CommitSettings } from './sql/prober.js';
import { LocalServer } from './local-server.js';
import { changePassword } from './password-change.js';
import { ClientCheck } from './sql/client-check.js';
import { Prober } from './sql/prober.js';
import { loginOf } from './sql/session.js';
import { IdentityCheck, REFUSED, UNIDENTIFIED, type Sighting } from '../contract/identity-check.js';

export function createPostgresEngine(settings: PostgresGroup, caller: Caller): Engine<PostgresGroup> {
  const { clientName, home, timers, resolver } = caller;
  let { postgres } = settings.engineKeys;
  let group: GroupNote | null = null;
  const commits = (): CommitSettings => ({
    acknowledgements: group?.policy?.acknowledgements ?? postgres?.acknowledgements ?? 0,
    when_alone: postgres?.when_alone ?? 'wait',
  });
  let addresses = addressesOf(settings);
  let local: LocalServer | null = null;
  const guard = home && new AgentGuard({ socket: agentSocket(home), timers });
  const identities = new IdentityCheck(caller);
  const attach = (server: ServerId): EngineServer => {
    const listeners = new Set<() => void>();
    const onLost = (): void => listeners.forEach((listener) => listener());
    const isRemote = home?.address !== splitAddress(server).host;
    const login = { ...loginOf(settings, resolver), localAddress: caller.localAddress };
    const probing = { server, login, clientName, commits, isRemote, timers };
    const prober = new Prober({ ...probing, onLost });
    identities.offer(server, (timeoutMs) => observe(new Prober({ ...probing, onLost: () => undefined }), timeoutMs));
    const onConnectionLost = (listener: () => void): void => void listeners.add(listener);
    if (home === undefined || isRemote) {
      const advise = async (timeoutMs: number) =>
        (await import('./advice/advise.js')).adviseOn({ settings, server, timeoutMs, timers, resolver });
      return { ...remoteServer(server, prober, home && { identities, timers }), onConnectionLost, advise };
    }
    const agent = { socket: agentSocket(home), timers };
    const clientCheck = new ClientCheck({ server, login: loginOf(settings, resolver), timers });
    return (local = new LocalServer({
      server,
      prober,
      clientCheck,
      agent,
      group: () => group,
      isGuarded: () => guard?.isUsed === true,
      commits,
      shared: () => sharedPartOf(postgres),
      addresses: () => addresses,
      onConnectionLost,
      changePassword: (change) => changePassword({ login, timers }, server, change),
    }));
  };
  return {
    attach,
    guard,
    close: () => Promise.resolve(guard?.close()),
    cautions: async (change) => {
      if (home === undefined) return [];
      const { cautionsOf } = await import('./advice/cautions.js');
      return cautionsOf({ socket: agentSocket(home), login: loginOf(settings, resolver), timers }, change);
    },
    reconfigure: (changed) => {
      ({ postgres } = changed.engineKeys);
      addresses = addressesOf(changed);
    },
    noteGroup: (note) => {
      group = note;
      identities.noteGroup(note);
      local?.pollAgent();
    },
    noteLease: (lease) => identities.noteLease(lease),
  };
}

function sharedPartOf({
  parameters = {},
  pg_hba = [],
  per_host_parameters = [],
  never_synchronous = [],
}: Partial<SharedSettings> = {}): SharedSettings {
  return { parameters, pg_hba, per_host_parameters, never_synchronous };
}

async function observe(prober: Prober, timeoutMs: number): Promise<Sighting | null> {
  const result = await prober.probe('report', timeoutMs);
  prober.close();
  return sightingOf(result);
}

function sightingOf(result: ProbeResult): Sighting | null {
  if (result.kind === 'answered') return result.instance;
  return result.kind === 'silent' ? null : result.kind === 'refused' ? REFUSED : UNIDENTIFIED;
}

/**
 * If a postmaster is killed, its port refuses connections while existing sessions still commit. Only the local monitor
 * can prove that they are gone, so in a led group a remote refusal counts as silence. `led` is absent
 * in a watched group.
 */
function remoteServer(
  server: ServerId,
  prober: Prober,
  led?: { identities: IdentityCheck; timers: Timers },
): Omit<EngineServer, 'onConnectionLost'> {
  let isForeign = false;
  const probe = async (depth: 'ping' | 'report', timeoutMs: number): Promise<ProbeResult> => {
    const startedAtMs = led?.timers.nowMs() ?? 0;
    const result = await prober.probe(isForeign ? 'report' : depth, timeoutMs);
    const sighting = sightingOf(result);
    if (led === undefined || sighting === null || result.kind === 'alive') return result;
    if (sighting === REFUSED) return { kind: 'silent' };
    const { identities, timers } = led;
    const leftMs = Math.max(0, startedAtMs + timeoutMs - timers.nowMs());
    const work = identities.confirm(server, sighting);
    isForeign = !(await within({ timers, timeoutMs: leftMs, work, onTimeout: () => false }));
    return isForeign ? { kind: 'silent' } : result;
  };
  const failure = { isDone: false, reason: `${server} can be changed only by the monitor on its host` } as const;
  const refuse = (): Promise<ActionResult> => Promise.resolve(failure);
  return {
    server,
    probe: (timeoutMs) => probe('report', timeoutMs),
    ping: (timeoutMs) => probe('ping', timeoutMs),
    promote: refuse,
    fence: () => Promise.resolve({ ...failure, server: 'answers' }),
    dismiss: refuse,
    unfence: refuse,
    // A standby serves other standbys as it is.
    prepareSource: async (timeoutMs) => {
      const result = await probe('report', timeoutMs);
      return result.kind === 'answered'
        ? { isDone: true, position: result.position }
        : { isDone: false, reason: `${server} does not respond` };
    },
    follow: refuse,
    hold: refuse,
    resume: refuse,
    close: () => Promise.resolve(prober.close()),
  };
}
