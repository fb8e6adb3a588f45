// The engine for Galera clusters, in which every node of the primary component accepts writes.

import { majorityOf, type ServerId } from '../../../sentinel/index.js';
import { splitAddress } from '../../platform/endpoint/host-port.js';
import type { WatchedKind } from '../contract/engine-kind.js';
import { prepareTls } from '../http/prepare-tls.js';
import { findingsOf } from './findings.js';
import { GALERA_KEYS, galeraSettings, type GaleraSettings } from './keys.js';
import { GaleraMember, type Cluster } from './member.js';
import { readPosition } from './position.js';
import { steerGalera } from './steering.js';

/** The SSLRequest packet: header, capabilities (4.1 protocol, TLS), maximum packet size, character set, padding. */
const SSL_REQUEST = [32, 0, 0, 1, 0x01, 0x8a, 0, 0, 0, 0, 0, 1, 45, ...new Uint8Array(23)];
const SST_PORT = 4444;

export const galeraKind: WatchedKind<'galera', typeof GALERA_KEYS> = {
  name: 'galera',
  defaultPort: 3306,
  elects: 'servers',
  isActiveActive: true,
  keys: GALERA_KEYS,
  neededKeys: ['auth'],
  sharedKeys: ['cluster_name', 'group_port', 'check_interval', 'max_latency'].map((key) => `galera.${key}`),
  sharedTexts: ['galera.cluster_name'],
  tlsRequest: SSL_REQUEST,
  minWorking: (_values, servers) => majorityOf(servers),
  dynamicQuorum: (values, servers) => ({
    arbitrators: servers.filter((server) => isArbitrator(server, galeraSettings(values))),
  }),
  otherPorts: (values) => {
    const port = galeraSettings(values).group_port;
    // A joiner would take a test of the ports for state transfers for its donor's connection.
    return { tested: [port], untested: [port + 1, SST_PORT] };
  },
  open: ({ auth, tls, engineKeys, servers = [] }, caller) => {
    // The driver takes only PEM text, so this merely validates it.
    prepareTls(tls, 'galera');
    const settings = galeraSettings(engineKeys);
    const cluster: Cluster = { ...caller, auth, tls, settings, size: servers.length, members: new Map() };
    caller.relay?.serve(() => readPosition(settings.position_file));
    return {
      attach: (server) => {
        const member = new GaleraMember(server, isArbitrator(server, settings), cluster);
        cluster.members.set(server, member);
        return member;
      },
      findings: () => findingsOf([...cluster.members.values()]),
      steering: steerGalera(cluster),
    };
  },
};

function isArbitrator(server: ServerId, settings: GaleraSettings): boolean {
  return splitAddress(server).port === settings.group_port;
}
