// The commands in the Tools section of the help.

import * as z from 'zod/mini';
import { AppError, EXIT } from '../../platform/errors.js';
import { parseJson } from '../../platform/json.js';
import type { MonitorClient } from '../client/monitor-client.js';
import { withMonitor } from '../client/session.js';
import { defineCommand, DRY_RUN, GROUP, JSON_OUTPUT, type Entry } from './definition.js';

export const TOOL_COMMANDS: readonly Entry[] = [
  defineCommand({
    name: 'run',
    args: '[command...]',
    summary: 'run a program as a member of a group',
    example: 'run --group reports -- /usr/local/bin/make-reports',
    options: {
      ...GROUP,
      '--standby': 'also run on standbys, and restart on each role change',
      '--signal <name>': 'like --standby, but send this signal on promotion',
      '--hook <program>': 'never restart; run this hook on each role change',
      '--url <url>': 'never restart; POST each role change to this URL',
      '--every <duration>': 'run on the leader at every multiple of this interval',
      '--cron <expression>': "run on the leader at these times, such as '30 2 * * *'",
      '--time-zone <name>': 'time zone of --cron (default: UTC)',
      '--catch-up <duration>': 'make up all missed runs of this period (default: 10m)',
      '--rerun': 'repeat a run that a failover interrupted',
      '--health <url>': 'stop the program if this URL fails for 5 s',
      '--name <name>': 'member name, unique across all groups',
      '--role <role>': 'purpose of the program; must match on all members',
      '--fingerprint <file...>': 'files that must be identical on all members',
      '--json': 'log role changes to standard error as JSON lines',
    },
    run: async (io, options, command) => (await import('./run/run.js')).run(io, command, options),
  }),
  {
    name: 'print',
    summary: 'generate a keepalived, HAProxy or Quorate configuration',
    commands: [
      defineCommand({
        name: 'print keepalived',
        summary: 'generate or install keepalived.conf',
        example: 'print keepalived --write --reload',
        options: {
          ...GROUP,
          '--host <address>': 'print the file for this host',
          '--write': "show the diff and install this host's file",
          '--reload': 'reload keepalived after --write',
          ...DRY_RUN,
          ...JSON_OUTPUT,
        },
        run: async (io, options) => (await import('./host/print-keepalived.js')).printKeepalived(io, options),
      }),
      defineCommand({
        name: 'print haproxy',
        summary: 'generate a haproxy.cfg that routes to the master',
        example: 'print haproxy > /etc/haproxy/haproxy.cfg',
        options: {
          ...GROUP,
          '--bind <address...>': 'listen on [GROUP=]HOST[:PORT] (default: 127.0.0.1)',
          ...JSON_OUTPUT,
        },
        run: async (io, options) => (await import('./host/print-haproxy.js')).printHaproxy(io, options),
      }),
      defineCommand({
        name: 'print config',
        args: '<file>',
        summary: 'convert a sentinel.conf or keepalived.conf',
        example: 'print config /etc/redis/sentinel.conf',
        options: { '--host <address>': 'print the file for this host', ...JSON_OUTPUT },
        completes: 'files',
        run: async (io, options, file) => (await import('./host/print-config.js')).printConfig(io, file, options),
      }),
    ],
  },
  defineCommand({
    name: 'report',
    summary: 'create a support bundle',
    example: 'report --group telemetry',
    options: { ...GROUP, ...JSON_OUTPUT },
    run: async (io, options) => (await import('./cluster/report.js')).report(io, options),
  }),
  defineCommand({
    name: 'request',
    args: '<method> <path>',
    summary: 'send a signed request to the HTTP API',
    example: 'request PUT /api/v1/groups/telemetry/order --data \'{"order": ["10.0.0.6", "10.0.0.5"]}\'',
    options: { '--data <json>': 'request body (default: {})', '--json': 'print the response as JSON (default)' },
    async run(io, options, method, path) {
      if (!path.startsWith('/'))
        throw usage(`"${path}" is not a path`, 'A path starts with a slash, as in /api/v1/groups.');
      const request = requestOf(method.toUpperCase(), path, options.data);
      io.stdout.write(`${JSON.stringify(await withMonitor(io, options, request), null, 2)}\n`);
      return EXIT.ok;
    },
  }),
];

function requestOf(
  method: string,
  path: string,
  data: string | undefined,
): (client: MonitorClient) => Promise<unknown> {
  const read = z.unknown();
  if (method === 'GET' && data === undefined) return (client) => client.get(path, read, { isSigned: true });
  if (method !== 'PUT' && method !== 'POST') {
    throw usage(
      `${method} cannot be sent${data === undefined ? '' : ' with data'}`,
      'Use GET, or PUT and POST with --data.',
    );
  }
  const body = readData(data ?? '{}');
  return (client) => client.change(method, path, { body, read });
}

function readData(data: string): object {
  const body = parseJson(data);
  if (typeof body === 'object' && body !== null) return body;
  throw usage('--data must be a JSON object', `For example --data '{"order": ["10.0.0.6", "10.0.0.5"]}'.`);
}

function usage(message: string, hint: string): AppError {
  return new AppError('E_USAGE', message, { hint });
}
