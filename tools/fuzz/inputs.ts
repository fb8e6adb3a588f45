// Generates the fuzzer's RESP and HTTP input: valid requests, mutations of them, and noise.

import { encodeCommand } from '../../src/net/resp-codec/request-encoder.js';
import type { Random } from '../random.js';

/** The bytes for one connection, and the number of inputs in them. */
export interface Payload {
  readonly port: 'RESP' | 'HTTP';
  readonly bytes: Buffer;
  readonly inputs: number;
}

export interface Credentials {
  readonly password: string;
  /** The argument of a `QUORATE LINK` that the monitor answers by starting TLS. */
  readonly opening: string;
}

/** Several inputs that leave the connection open, followed by one that may make the monitor close it. */
export function drawPayload(random: Random, { password, opening }: Credentials): Payload {
  const port = random.roll(4) === 0 ? 'HTTP' : 'RESP';
  const [usual, last] = port === 'RESP' ? [RESP_INPUTS, [...RESP_ENDS, link(opening)]] : [HTTP_INPUTS, HTTP_ENDS];
  const begun = Array.from({ length: random.roll(port === 'RESP' ? 40 : 8) }, () => pick(random, usual)(random));
  // Authenticated clients have more commands and different limits.
  const login = port === 'RESP' && random.roll(10) === 0 ? [encodeCommand(['AUTH', password])] : [];
  const all = [...login, ...begun, pick(random, last)(random)];
  return { port, bytes: Buffer.concat(all), inputs: all.length };
}

type Draw = (random: Random) => Buffer;

/** Command, group and channel names, numbers, and some troublemakers. None of them changes the master. */
const WORDS = [
  'ACL ADDR AUTH CKQUORUM CLIENT COMMAND COUNT DOCS GET-MASTER-ADDR-BY-NAME GETNAME HELLO HELP ID INFO IS-MASTER-DOWN-BY-ADDR',
  'LIST MASTER MASTERS MYID PING LINK PSUBSCRIBE PUBLISH PUNSUBSCRIBE QUORATE REPLICAS ROLE SENTINEL SENTINELS SET SETINFO',
  'SETNAME SHUTDOWN SIMULATE-FAILURE SUBSCRIBE TYPE UNSUBSCRIBE WHOAMI telemetry default * [a- *[^a-z] +switch-master 2 3',
  '127.0.0.5 6379 -1 9223372036854775807 99999999999999999999 __sentinel__:hello __proto__ constructor lib-name {"protocol":2}',
].flatMap((line) => line.split(' '));

const command: Draw = (random) => encodeCommand(Array.from({ length: 1 + random.roll(6) }, () => word(random)));
const typed: Draw = (random) =>
  Buffer.from(
    `${Array.from({ length: random.roll(6) }, () => word(random).toString('latin1')).join(' ')}\r\n`,
    'latin1',
  );
const noise: Draw = (random) => Buffer.from(Array.from({ length: random.roll(200) }, () => random.roll(256)));
const strangeLength: Draw = (random) =>
  Buffer.from(`*${number(random)}\r\n$${number(random)}\r\n${'x'.repeat(random.roll(5000))}`);
const link =
  (opening: string): Draw =>
  (random) => {
    const bytes = encodeCommand(['QUORATE', 'LINK', opening]);
    return random.roll(2) === 0 ? mutated(bytes, random) : Buffer.concat([bytes, noise(random)]);
  };

const RESP_INPUTS = [command, command, command, typed];
const RESP_ENDS = [(random: Random) => mutated(command(random), random), noise, strangeLength, command];

const METHODS = ['GET', 'GET', 'PUT', 'POST', 'DELETE', 'OPTIONS', 'CONNECT'];
const PATHS = [
  '/healthz',
  '/metrics',
  '/api/v1/groups',
  '/api/v1/groups/telemetry',
  '/api/v1/groups/telemetry/order',
  '/api/v1/groups/telemetry/failover',
  '/api/v1/groups/telemetry/lost/../../x/drop',
  '/api/v1/groups/%00%ff/members/add',
  '/api/v1/groups/__proto__',
  '*',
];
const BODIES = ['', '{}', '[]', '{"order":["10.0.0.5"]}', '{"__proto__":{"order":[]}}', '{"order":', '\0\0\0\0', '"x"'];
const HEADERS = [
  'Host: 127.0.0.1',
  'Host: rebound.example',
  'Content-Type: application/json',
  'Transfer-Encoding: chunked',
  'Content-Length: -1',
  'Authorization: Bearer 00',
  'Connection: upgrade',
  'Expect: 100-continue',
];

const request: Draw = (random) => {
  const body = pick(random, BODIES);
  const headers = Array.from({ length: random.roll(3) }, () => pick(random, HEADERS));
  const head = [
    `${pick(random, METHODS)} ${pick(random, PATHS)} HTTP/1.1`,
    'Host: a',
    `Content-Length: ${body.length}`,
  ];
  return Buffer.from(`${[...head, ...headers].join('\r\n')}\r\n\r\n${body}`, 'latin1');
};
const look: Draw = (random) => Buffer.from(`GET ${PATHS[random.roll(4)]} HTTP/1.1\r\nHost: a\r\n\r\n`);

const HTTP_INPUTS = [look, look, request];
const HTTP_ENDS = [(random: Random) => mutated(request(random), random), noise, request, command];

function pick<T>(random: Random, choices: readonly T[]): T {
  const chosen = choices[random.roll(choices.length)];
  if (chosen === undefined) throw new Error('nothing to choose from');
  return chosen;
}

function word(random: Random): Buffer {
  return random.roll(5) === 0 ? noise(random).subarray(0, 30) : Buffer.from(pick(random, WORDS));
}

function number(random: Random): string {
  return pick(random, [
    '-1',
    '0',
    '1',
    '2',
    '1024',
    '4097',
    '1048577',
    '2147483647',
    '99999999999999999999',
    '0x10',
    '',
  ]);
}

/** Changes one byte, inserts one, or truncates. */
function mutated(bytes: Buffer, random: Random): Buffer {
  const at = random.roll(Math.max(1, bytes.length));
  const how = random.roll(3);
  if (how === 0) return bytes.subarray(0, at);
  return Buffer.concat([
    bytes.subarray(0, at),
    Buffer.from([random.roll(256)]),
    bytes.subarray(how === 1 ? at + 1 : at),
  ]);
}
