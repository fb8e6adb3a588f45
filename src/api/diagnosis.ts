// Self-diagnosis of a monitor, for `ts check cluster` and support bundles.

import { dirname } from 'node:path';
import * as z from 'zod/mini';
import type { GroupSnapshot, MonitorId } from '../../sentinel/index.js';
import type { MonitorConfig } from '../config/config.js';
import type { HostView } from '../host/preflight/host-view.js';
import type { Survey } from '../host/preflight/survey.js';
import { SingleFlightCache } from '../net/client-limits/single-flight-cache.js';
import type { PeerLinks } from '../net/peers/links.js';
import { within, type Timers } from '../platform/timers.js';
import { isoTime } from '../platform/values/times.js';
import { linkDocument, reachDocument, hostFindings, otherPortsOf, peerReach, type CheckDocument } from './check.js';
import { documentSchema, string, type Infer } from './schema.js';
import { sharedSettings, shownConfig } from './settings.js';
import type { Supervisor } from './supervisor.js';

export interface Diagnosis {
  /** For `ts check cluster`, which compares the responses of all monitors. */
  check(snapshot: GroupSnapshot): Promise<CheckDocument>;
  /** For `ts report`. */
  describe(): DiagnosisDocument;
}

export const diagnosisDocumentSchema = documentSchema(() => ({
  /** The responding monitor. */
  monitor: string,
  /** Its version of Quorate. */
  version: string,
  /** When its process started. */
  started_at: string,
  /**
   * The running configuration, including defaults. Secrets, passwords, keys, URLs and commands are omitted; fields such
   * as `has_password` show whether they are set.
   */
  configuration: z.record(string, z.unknown()),
  /**
   * The most recent log lines, oldest first, up to 1 MB. They contain addresses and user names, but no passwords. They
   * are held in memory, so lines from before a restart are only in the host's journal.
   */
  log: z.array(string),
}));
export type DiagnosisDocument = Infer<typeof diagnosisDocumentSchema>;

export interface DiagnosisOptions {
  /** The configuration in force. */
  readonly config: () => MonitorConfig;
  readonly supervisor: Supervisor;
  readonly links: Pick<PeerLinks, 'stateOf'>;
  readonly host: HostView;
  readonly survey: Survey;
  /** Null if it has not been measured. */
  readonly roundTripMs: (peer: MonitorId) => number | null;
  readonly secrets: () => readonly string[];
  /** The active certificate as PEM; null without TLS. */
  readonly certificate: () => string | null;
  readonly lastLines: () => readonly string[];
  readonly timers: Timers;
  readonly nowUnixMs: () => number;
}

/** Bounds the host checks, which a hung server can block. */
const HOST_TIMEOUT_MS = 6000;
/** Reading needs no credentials by default, and must not keep the disk from the votes. */
const DISK_TTL_MS = 5000;

/** The host is inspected only on request. */
export function createDiagnosis(options: DiagnosisOptions): Diagnosis {
  const { config, supervisor, links, survey, roundTripMs, secrets, certificate, timers, nowUnixMs } = options;
  const inspect = () =>
    hostFindings({
      ...options,
      config: config(),
      ofFile: supervisor.cluster.hosts().find(({ monitor }) => monitor === supervisor.monitor)?.findings ?? [],
      // Only a configured certificate is the operator's to renew.
      certificate: config().tls === null ? null : certificate(),
      nowUnixMs: nowUnixMs(),
    });
  const findings = new SingleFlightCache({
    load: () => within({ timers, timeoutMs: HOST_TIMEOUT_MS, work: inspect(), onTimeout: () => null }),
    nowMs: () => timers.nowMs(),
  });
  const measure = () => survey.fsyncMs(dirname(config().stateFile));
  const disk = new SingleFlightCache({ load: measure, nowMs: () => timers.nowMs(), minTtlMs: DISK_TTL_MS });
  const groupOf = (group: string) => config().groups.find(({ name }) => name === group);
  const testPorts = async (name: string) => {
    const group = groupOf(name);
    return group === undefined ? [] : peerReach(group, config().address, survey);
  };
  const ports = new SingleFlightCache({ load: testPorts, nowMs: () => timers.nowMs() });
  return {
    check: async (snapshot) => {
      const { group, self, monitors, servers } = snapshot;
      const received_at = isoTime(nowUnixMs());
      const settings = groupOf(group);
      const [found, fsyncMs, machine, peers] = await Promise.all([
        findings.get(''),
        within({ timers, timeoutMs: HOST_TIMEOUT_MS, work: disk.get(''), onTimeout: () => null }),
        survey.machine(),
        ports.get(group),
      ]);
      const reached = [...servers.map((each) => reachDocument(each, self)), ...peers];
      return {
        group,
        monitor: self,
        version: supervisor.version,
        received_at,
        responded_at: isoTime(nowUnixMs()),
        has_secret: secrets().length > 0,
        machine,
        fsync_ms: fsyncMs === null ? null : Math.round(10 * fsyncMs) / 10,
        links: monitors.flatMap(({ monitor, isSelf }) =>
          isSelf ? [] : [linkDocument(monitor, links.stateOf(monitor), roundTripMs(monitor))],
        ),
        // An arbitrator is listed with the port that is tested.
        servers: [...new Map(reached.map((each) => [each.server, each])).values()],
        other_ports: settings === undefined ? [] : Object.values(otherPortsOf(settings)).flat(),
        settings: settings === undefined ? {} : sharedSettings(settings),
        findings: found,
      };
    },
    describe: () => ({
      monitor: supervisor.monitor,
      version: supervisor.version,
      started_at: isoTime(supervisor.startedUnixMs),
      configuration: shownConfig(config()),
      log: options.lastLines(),
    }),
  };
}
