// Tests that a postmaster accepts new connections, and encodes the notice that the agent sends in its place.

import { connect, type NetConnectOpts } from 'node:net';
import {
  healthyReport,
  serverId,
  type CopyProgress,
  type ServerId,
  type ServerReport,
} from '../../../../sentinel/index.js';
import { readAddress } from '../../../platform/endpoint/host-port.js';

export interface StartupProbe {
  /** Everything that the peer sent. */
  readonly reply: Promise<string>;
  /** Makes `reply` reject. */
  abort(): void;
}

/**
 * Connects and immediately half-closes. A healthy postmaster closes silently and logs nothing. This detects a hung
 * postmaster or a blocked port while existing sessions still respond.
 */
export function probeStartup(target: NetConnectOpts): StartupProbe {
  const socket = connect(target, () => socket.end());
  const reply = new Promise<string>((resolve, reject) => {
    let text = '';
    socket.on('data', (chunk: Buffer) => {
      text += chunk.toString('latin1');
      if (text.length > 1000) socket.destroy();
    });
    socket.on('error', reject);
    socket.on('close', () => resolve(text));
  });
  return { reply, abort: () => void socket.destroy(new Error('the startup probe was aborted')) };
}

/** A clone or rewind in progress. */
export interface Copy extends CopyProgress {
  readonly master: ServerId;
}

const NO_DATA = 'this server has no data yet';

/** An ErrorResponse with SQLSTATE 57P03, which clients also get from a server that is starting up. */
export function noDataNotice(copy: Copy | null): Buffer {
  const text = copy === null ? NO_DATA : `${NO_DATA}: ${copy.method} from ${copy.master}, ${copy.percent} %`;
  const fields = Buffer.from(`SFATAL\0VFATAL\0C57P03\0M${text}\0\0`);
  const head = Buffer.from('E\0\0\0\0');
  head.writeInt32BE(fields.length + 4, 1);
  return Buffer.concat([head, fields]);
}

/** Parses a `noDataNotice`; null for any other reply. Until its copy starts, the server is its own upstream. */
export function noDataReport(server: ServerId, reply: string): ServerReport | null {
  if (!reply.includes(NO_DATA)) return null;
  const [, method, from = '', percent = '0'] = /: (cloning|rewinding) from (\S+), (\d{1,3}) %/.exec(reply) ?? [];
  const master = readAddress(from) === null ? server : serverId(from);
  const copy = { method: method === 'rewinding' ? method : 'cloning', percent: Number(percent) } as const;
  const upstream = {
    master,
    isLinked: false,
    downMs: null,
    isSyncing: true,
    ...(method === undefined ? {} : { copy }),
  };
  return { ...healthyReport('no data', master), hasData: false, upstream };
}
