import { serverId, type ServerId } from '../../../../sentinel/index.js';
import {
  canonicalHost,
  joinAddress,
  readAddress,
  readPort,
  type Address,
} from '../../../platform/endpoint/host-port.js';

/** What a monitor tells about itself and about one group on the servers of that group. */
export interface Hello {
  /** The numeric address of the monitor. */
  readonly ip: string;
  readonly port: number;
  /** 40 hex digits. */
  readonly runId: string;
  /** The highest epoch that the monitor knows. */
  readonly currentEpoch: number;
  readonly group: string;
  /** The master of the group as that monitor sees it; its host is numeric. */
  readonly master: ServerId;
  /** The epoch in which that server became master. */
  readonly configEpoch: number;
}

const MAX_PAYLOAD_LENGTH = 1024;

/** The payload of `__sentinel__:hello`: eight fields, separated by commas. Null if other monitors would refuse it. */
export function formatHello(hello: Hello): string | null {
  const master = readAddress(hello.master);
  if (master === null) return null;
  const own = [hello.ip, hello.port, hello.runId, hello.currentEpoch];
  const payload = [...own, hello.group, master.host, master.port, hello.configEpoch].join(',');
  return parseHello(payload) === null ? null : payload;
}

/**
 * Null unless every field is as Redis Sentinel writes it. Stricter than Sentinel itself, which reads a negative epoch
 * as a huge one and removes a monitor whose address it cannot resolve.
 */
export function parseHello(payload: string): Hello | null {
  if (payload.length > MAX_PAYLOAD_LENGTH) return null;
  const fields = payload.split(',');
  if (fields.length !== 8) return null;
  const [ip = '', port = '', runId = '', currentEpoch = '', group = '', ...rest] = fields;
  const [masterIp = '', masterPort = '', configEpoch = ''] = rest;
  const [self, master] = [readNumeric(ip, port), readNumeric(masterIp, masterPort)];
  if (self === null || master === null || ![currentEpoch, configEpoch].every(isCount)) return null;
  if (!RUN_ID.test(runId) || !GROUP.test(group)) return null;
  return {
    ip: self.host,
    port: self.port,
    runId,
    currentEpoch: Number(currentEpoch),
    group,
    master: serverId(joinAddress(master.host, master.port)),
    configEpoch: Number(configEpoch),
  };
}

function readNumeric(ip: string, digits: string): Address | null {
  const [host, port] = [canonicalHost(ip), readPort(digits)];
  return host === null || port === null ? null : { host, port };
}

const RUN_ID = /^[0-9a-f]{40}$/;
/** A name as Redis Sentinel accepts it, except for commas, which separate the fields. */
const GROUP = /^[!-~]{1,256}$/;

const isCount = (text: string): boolean => /^\d{1,16}$/.test(text) && Number.isSafeInteger(Number(text));
