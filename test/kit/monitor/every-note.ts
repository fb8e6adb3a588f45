// A sample note of every kind. The compiler rejects the list if one is missing.

import { epoch, monitorId, serverId, type VirtualAddressNote, type Note } from '../../../sentinel/index.js';

const server = serverId('10.0.0.5:6379');
const monitor = monitorId('10.0.0.5:26379');
const group = 'telemetry';
const onHost = { host: '10.0.0.5', reason: 'eth0 is down' };

type NoteOf<K extends Note['kind']> = K extends VirtualAddressNote['kind']
  ? VirtualAddressNote
  : Extract<Note, { readonly kind: K }>;

const NOTES: { readonly [K in Note['kind']]: Omit<NoteOf<K>, 'kind'> } = {
  removed: { group, monitor, server, atUnixMs: 1_800_000_000_000 },
  notMember: { group, monitor },
  restoring: { server, saved: server, backup: 'latest', step: 'saving' },
  restoredByHand: { server },
  masterBusy: { master: server, activity: 'slow-command', why: 'busy-again' },
  serverSuspended: { server, isReplaced: true },
  notice: { problem: 'A change of max_connections needs a restart' },
  paused: { untilUnixMs: 1_800_000_000_000, reason: 'new disks', isMasterDown: false },
  lossUnconfirmed: { master: server, delayMs: 60_000 },
  fixedMasterDown: { master: server },
  masterStale: { master: server, awaited: [server], forceCandidate: server },
  serverFailed: { server, by: monitor, atUnixMs: 1_800_000_000_000, master: serverId('10.0.0.6:6379') },
  backoff: { successor: server, failovers: 3, delayMs: 10_000 },
  hostDrained: { monitor },
  concern: { problem: 'rabbit@a has a disk alarm' },
  votersChange: { voters: [monitor] },
  noQuorum: { counts: [{ voters: 3, needed: 2, usable: 1, missing: [monitor] }], firstStart: null },
  writesRefused: { master: server, stop: { cause: 'no-lease' }, successor: null },
  syncLost: { master: server, linked: 0, needed: 1 },
  unmanagedReplicas: { master: server, replicas: [server] },
  monitorAbsent: { monitor },
  monitorIgnored: { monitor, epoch: epoch(900_000_000) },
  monitorMuted: { monitor, cause: { kind: 'diskStuck' } },
  monitorOverloaded: { monitor },
  monitorLate: { monitor, lateMs: 700 },
  leaseTooLong: { monitor, requestedMs: 9000, maxMs: 5000 },
  groupStatesDiffer: { monitors: [monitor, monitor] },
  severalMasters: { masters: [server], servers: [server] },
  serversAwaited: { servers: [server] },
  noMaster: { servers: [server] },
  mastersElected: { masters: [] },
  powerFenceAwaited: { target: server, master: server },
  masterNotStopped: { master: server, forceCandidate: server },
  masterUnstoppable: { master: server, hasLocalMonitor: true },
  promotionUnderway: { target: server, master: server },
  onlyServerDown: { server },
  noSuccessor: {
    master: server,
    replicas: [{ server, unfit: 'never-synced' }],
    isPromotableWithLoss: false,
    isMasterRunning: false,
    forceCandidate: server,
  },
  serverFaulty: { server, detail: 'NOAUTH', seenBy: monitor },
  divergedWritesNotSaved: { server, monitor, reason: 'the disk is full' },
  channelFailing: { channel: 'webhook 10.0.0.9', monitor, reason: 'no answer' },
  duplicateIdentity: { monitor, names: ['ts01', 'ts02'] },
  virtualAddressProblem: onHost,
  virtualAddressWarning: onHost,
  virtualAddressIncident: onHost,
};

export const EVERY_NOTE = Object.entries(NOTES).map(([kind, fields]) => ({ kind, ...fields }) as Note);
