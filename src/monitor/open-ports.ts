// Sets up the RESP and HTTP servers, their shared client limits, and event logging.

import { existsSync } from 'node:fs';
import { hostname } from 'node:os';
import { createAudit } from '../net/client-limits/audit.js';
import { boundAddress } from '../platform/endpoint/resolver.js';
import { readIfExists } from '../platform/files/optional-file.js';
import { RateLimitedLog } from '../platform/rate-limited-log.js';
import { shareOf } from '../net/client-limits/connection-limits.js';
import { createClientLimits } from '../net/client-limits/limits.js';
import { FairScheduler } from '../net/client-limits/scheduler.js';
import type { Diagnosis } from '../api/diagnosis.js';
import type { MonitorConfig } from '../config/config.js';
import type { CertificateEnds } from '../host/preflight/certificate-ends.js';
import type { Credentials } from './host/credentials.js';
import type { Daemon } from './daemon.js';
import type { Environment } from './host/environment.js';
import { logEvents } from './events/event-log.js';
import { putFailoverFirst } from './core/failover-first.js';
import { awaitingPort } from '../ports/http/awaited-port.js';
import type { HttpServer, HttpServerOptions } from '../ports/http/server.js';
import { cacheSnapshots } from './groups/snapshot-cache.js';
import { RespServer } from '../ports/resp/server.js';
import { TlsAcceptor } from '../net/tls/acceptor.js';

/** Lists the host's search domains. */
const RESOLV_CONF = '/etc/resolv.conf';

export interface MonitorPortsOptions extends Environment {
  /** As at the start: the addresses and ports do not change. */
  readonly config: MonitorConfig;
  readonly daemon: Daemon;
  readonly credentials: Credentials;
  /** For tests: lets an authenticated client crash the process. */
  readonly allowsSimulatedFailures: boolean;
}

export interface MonitorPorts {
  /** Rejects with AppError E_PORT_IN_USE or E_LISTEN if either port cannot be opened. */
  listen(): Promise<void>;
  /** Starts handling peer connections, including queued ones. Call once the groups are running. */
  admitPeers(): void;
  close(): Promise<void>;
}

export function createMonitorPorts(options: MonitorPortsOptions): MonitorPorts {
  const { config, credentials, daemon, log, timers, nowUnixMs, processorMs, tcp } = options;
  const limitedLog = new RateLimitedLog({ log, timers });
  const limits = createClientLimits(limitedLog);
  const scheduler = new FairScheduler({ timers, processorMs, onThrottled: (sender) => limits.reach('time', sender) });
  const spareDescriptors = (): number => daemon.spareDescriptors();
  const tls = new TlsAcceptor({
    room: shareOf(spareDescriptors, 'handshakes'),
    tls: credentials.tls,
    timers,
    processorMs,
    limits,
    scheduler,
    isPeerHost: (host) => daemon.links.isPeerHost(host),
  });
  const snapshots = cacheSnapshots(daemon.supervisor, timers);
  const shared = {
    supervisor: snapshots.supervisor,
    scheduler,
    limits,
    audit: createAudit({ log, limitedLog, onRequest: (entry) => daemon.supervisor.recordRequest(entry) }),
    spareDescriptors,
    tls,
    tcp,
    log,
    timers,
    nowUnixMs,
  };
  const resp = new RespServer({
    ...options,
    ...shared,
    host: listenAddressOf(config),
    port: config.respPort,
    password: credentials.password,
    readOnlyUsers: config.readOnlyUsers,
    acceptPeer: (socket, args) => daemon.links.accept(socket, args),
  });
  let http: HttpPorts = { servers: [], sources: [] };
  const stopLogging = logEvents({ supervisor: daemon.supervisor, log, timers });
  return {
    listen: async () => {
      await resp.listen();
      http = await createHttpPorts(options, shared, { accept: (socket, next) => tls.accept(socket, next, 'health') });
      for (const server of http.servers) await server.listen();
    },
    admitPeers: () => daemon.links.admit(),
    close: async () => {
      stopLogging();
      snapshots.close();
      limitedLog.close();
      for (const source of http.sources) source.close();
      tls.close();
      await Promise.all([resp, ...http.servers].map((server) => server.close()));
      scheduler.close();
    },
  };
}

interface HttpPorts {
  readonly servers: readonly HttpServer[];
  /** Resources to close with the servers. */
  readonly sources: readonly { close(): void }[];
}

/** Shared by both ports. */
type Shared = Pick<
  HttpServerOptions,
  'tls' | 'tcp' | 'supervisor' | 'scheduler' | 'limits' | 'audit' | 'log' | 'timers' | 'nowUnixMs'
>;

/** Imported after the RESP port is open, so that master discovery does not wait for it. */
async function createHttpPorts(
  options: MonitorPortsOptions,
  shared: Shared,
  optionalTls: Pick<TlsAcceptor, 'accept'>,
): Promise<HttpPorts> {
  const { config, credentials } = options;
  const [host, port] = [listenAddressOf(config), config.httpPort];
  const { Metrics } = await import('../ports/metrics/metrics.js');
  const { LagHistory } = await import('../ports/page/lag-history.js');
  const { createHttpServer } = await import('../ports/http/server.js');
  const { localHostNames } = await import('../ports/http/host-names.js');
  const diagnosis = await openDiagnosis(options, shared);
  const metrics = new Metrics({ ...shared, certificates: await openCertificateEnds(options) });
  const lag = new LagHistory(shared);
  const scheduler = putFailoverFirst(shared);
  const allowedHosts = [
    config.name,
    config.address,
    ...config.httpNames,
    ...localHostNames(hostname(), readIfExists(RESOLV_CONF)),
  ];
  const main = {
    ...shared,
    scheduler,
    diagnosis,
    host,
    port,
    allowedHosts,
    resolver: options.daemon.addresses,
    secrets: credentials.secrets,
    metrics,
    lag,
  };
  const forPatroni = (config.patroniPorts ?? [])
    .map((patroni) => ({ ...main, host: patroni.listen ?? host, port: patroni.port, patroni, tls: optionalTls }))
    .map((each) => awaitingPort(createHttpServer(each), { ...options, onChange: options.daemon.notePort }));
  return { servers: [createHttpServer(main), ...forPatroni], sources: [metrics, lag, scheduler] };
}

async function openCertificateEnds({ credentials, daemon, timers }: MonitorPortsOptions): Promise<CertificateEnds> {
  const ends = await import('../host/preflight/certificate-ends.js');
  const { createSurvey } = await import('../host/preflight/survey.js');
  const survey = createSurvey({ timers, resolver: daemon.addresses });
  return new ends.CertificateEnds({
    config: () => daemon.config(),
    own: () => credentials.tls.settings(),
    survey,
    timers,
  });
}

/** Runs the same host checks as `ts check config`. */
async function openDiagnosis(options: MonitorPortsOptions, { supervisor }: Shared): Promise<Diagnosis> {
  const { credentials, daemon, timers } = options;
  const { createDiagnosis } = await import('../api/diagnosis.js');
  const { createSystemHost } = await import('../host/preflight/system-host.js');
  const { findKeepalived } = await import('../host/virtual-address/keepalived/keepalived-process.js');
  const { createSurvey } = await import('../host/preflight/survey.js');
  const host = createSystemHost({ timers, findKeepalived, resolver: daemon.addresses });
  return createDiagnosis({
    ...options,
    config: () => daemon.config(),
    supervisor,
    links: daemon.links,
    // The monitor needs no capabilities: a privileged helper accesses the network for it.
    host: { ...host, capabilities: async () => null },
    survey: createSurvey({ timers, resolver: daemon.addresses }),
    roundTripMs: (peer) => daemon.roundTripMs(peer),
    secrets: credentials.secrets,
    certificate: () => credentials.tls.settings()?.cert ?? null,
  });
}

/** An IPv6 socket also accepts IPv4, but the kernel may lack IPv6. */
function listenAddressOf(config: MonitorConfig): string {
  return config.listen ?? boundAddress(config) ?? (existsSync('/proc/net/if_inet6') ? '::' : '0.0.0.0');
}
