// A DNS server for the lab. It reads its zone for each query, so a test can change it, or silence the server.

import { createSocket } from 'node:dgram';
import { readFileSync } from 'node:fs';
import { bytesOf } from '../../../../src/platform/endpoint/ip-bytes.js';

export interface Zone {
  readonly isSilent: boolean;
  /** One IPv4 or IPv6 address per name. */
  readonly addresses: Readonly<Record<string, string>>;
}

const [A, AAAA, NXDOMAIN] = [1, 28, 3];
const { zoneFile } = JSON.parse(process.argv[2] ?? '') as { zoneFile: string };

/** RFC 1035, 4.1. */
function responseTo(query: Buffer, { addresses }: Zone): Buffer {
  const labels: string[] = [];
  let at = 12;
  for (let length = query.readUInt8(at); length > 0; at += 1 + length, length = query.readUInt8(at))
    labels.push(query.toString('latin1', at + 1, at + 1 + length));
  const [address, type] = [addresses[labels.join('.')], query.readUInt16BE(at + 1)];
  const data = address !== undefined && type === (address.includes(':') ? AAAA : A) ? bytesOf(address) : null;
  const flags = [0x85, 0x80 | (address === undefined ? NXDOMAIN : 0)];
  const counts = [0, 1, 0, data === null ? 0 : 1, 0, 0, 0, 0];
  const record = data === null ? [] : [0xc0, 12, 0, type, 0, 1, 0, 0, 0, 0, 0, data.length, ...data];
  return Buffer.from([...query.subarray(0, 2), ...flags, ...counts, ...query.subarray(12, at + 5), ...record]);
}

const socket = createSocket('udp4', (query, { address, port }) => {
  const zone = JSON.parse(readFileSync(zoneFile, 'utf8')) as Zone;
  if (!zone.isSilent) socket.send(responseTo(query, zone), port, address);
});
socket.bind(53, () => process.stdout.write('listening\n'));
