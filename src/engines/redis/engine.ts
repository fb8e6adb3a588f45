// Creates the Redis engine for one group, with the state that its servers share.

import type { ServerId } from '../../../sentinel/index.js';
import type { Resolving } from '../../platform/endpoint/resolver.js';
import { AppError } from '../../platform/errors.js';
import { createMutex } from '../../platform/mutex.js';
import type { AuditPace } from '../contract/audit-pace.js';
import type { Engine, MasterChange } from '../contract/engine.js';
import type { EngineSettings } from '../contract/engine-kind.js';
import { refusalOf } from './actions/refusal.js';
import { Comparison } from './audit/comparison.js';
import type { Profiles } from './audit/fit.js';
import { openFileInspector } from './audit/next-start.js';
import type { RedisAuth } from './connection/greeting.js';
import type { RenamedCommands } from './connection/renamed.js';
import { createRedisServer } from './server.js';
import type { Routes } from './session/routes.js';
import { MasterLimits, type MasterLimitsOptions } from './limits/master-limits.js';
import { prepareTls, type RedisTls } from './connection/socket.js';
import { IdentityCheck } from '../contract/identity-check.js';

export interface RedisEngineOptions extends MasterLimitsOptions, Resolving {
  readonly auth: RedisAuth;
  readonly tls: RedisTls | null;
  readonly renamed?: RenamedCommands;
  /** How the connections show up in `CLIENT LIST`. */
  readonly clientName: string;
  readonly localAddress?: string | undefined;
  /** False (the default) in a watched group, whose servers must never be reconfigured. */
  readonly hasLeases?: boolean;
  /** Whether the group has `watchdog: false`. Default: false. */
  readonly isWatchdogOff?: boolean;
  /** Whether to check periodically that the servers could fail over. Default: false. */
  readonly isAudited?: boolean;
  /** Default: no audit waits for another. */
  readonly auditPace?: AuditPace;
  /** Default: every server is accepted. */
  readonly identities?: IdentityCheck;
  readonly addresses?: Addresses;
}

type Addresses = Pick<EngineSettings, 'virtualAddresses' | 'readerAddresses' | 'addressMode' | 'addressHooks'>;

/** Throws `E_CONFIG` if a certificate or key cannot be read. */
export function createRedisEngine(options: RedisEngineOptions): Engine<EngineSettings> {
  const { auth, renamed, clientName, localAddress, resolver, timers, auditPace } = options;
  const tls = options.tls === null ? null : readTls(options.tls);
  const profiles: Profiles = new Map();
  const comparison = options.hasLeases === true ? new Comparison(options.auth) : null;
  let virtualAddresses = addressesOnHosts(options.addresses ?? {});
  const routes: Routes = new Map();
  const limits = new MasterLimits(options);
  const identities = options.identities ?? new IdentityCheck({ timers: options.timers });
  let hasGroupState = false;
  let isWatchdogOff = options.isWatchdogOff === true;
  const { shared, log } = options.home ?? {};
  const upkeep = shared && {
    inspector: () => shared('redis-files', () => openFileInspector(options.timers)),
    isLed: () => hasGroupState && options.hasLeases === true,
    log,
  };
  const processIds = new Map<ServerId, number>();
  let onOtherListener: ((server: ServerId) => void) | undefined;
  return {
    attach: (server) => {
      const attached = createRedisServer({
        server,
        profiles,
        comparison,
        virtualAddresses: () => virtualAddresses,
        routes,
        limits,
        identities,
        isWatchdogOff: () => isWatchdogOff,
        onOtherListener: () => onOtherListener?.(server),
        auth,
        tls,
        renamed,
        clientName,
        localAddress,
        resolver,
        timers,
        isAudited: options.isAudited === true,
        auditPace,
        inspectInTurn: options.home?.shared?.('redis-inspections', createMutex),
        upkeep,
        hasLeases: options.hasLeases === true,
      });
      attached.onProcess?.((processId) => void processIds.set(server, processId));
      return attached;
    },
    refusalOf: (server) =>
      refusalOf(options, server, { limits: limits.of(server), processId: processIds.get(server) ?? 0 }),
    onOtherListener: (listener) => void (onOtherListener = listener),
    requireReplicas: (minReplicas) => void (limits.minReplicas = minReplicas),
    reconfigure: (settings) => {
      limits.replicaTimeoutSeconds = Number(settings.engineKeys['replica_timeout']) / 1000;
      isWatchdogOff = settings.isWatchdogOff === true;
      virtualAddresses = addressesOnHosts(settings);
    },
    noteGroup: (group) => {
      comparison?.noteMaster(group.master);
      identities.noteGroup(group);
    },
    ...(comparison && { cautions: (change: MasterChange) => comparison.cautions(change) }),
    noteLease: (lease) => {
      ({ hasGroupState } = lease);
      identities.noteLease(lease);
    },
    start: () => limits.load(),
    close: () => limits.close(),
  };
}

/** Hooks may route an address to a host without giving it to the host, as a cloud's NAT does. */
function addressesOnHosts(addresses: Addresses): readonly string[] {
  const { virtualAddresses = [], readerAddresses = [], addressMode, addressHooks } = addresses;
  const isTranslated = addressMode === 'hooks' && addressHooks?.assign !== true;
  return isTranslated ? [] : [...virtualAddresses, ...readerAddresses].map(({ address }) => address);
}

function readTls(tls: RedisTls) {
  try {
    return prepareTls(tls);
  } catch (cause) {
    throw new AppError('E_CONFIG', 'the TLS certificate, key or CA of the redis engine cannot be read', {
      hint: 'Use PEM format, and a key that matches the certificate.',
      cause,
    });
  }
}
