// The commands that create a cluster, and add hosts to it.

import { defineCommand, DRY_RUN, JSON_OUTPUT, TIMEOUT, type Entry } from './definition.js';

const HOST = {
  '--address <host>': 'the IP address or name by which the other hosts know this one',
  '--server-config <file...>': 'use the servers with these configuration files (default: all that are found)',
  '--password-file <file>': 'the present password of Redis, if redis.conf does not reveal it',
  '--data-dir <directory>': "the monitor's directory (default: /var/lib/quorate)",
  '--allow-passwordless': 'continue although a user or rule without a password becomes reachable from the network',
  '--yes': 'make the changes without asking',
};

const TOKEN = {
  '--expires <duration>': 'how long the token is valid (default: 1h)',
  '--token-file <file>': 'issue the token in this file instead of a random one',
};

export const SETUP_COMMANDS: readonly Entry[] = [
  defineCommand({
    name: 'setup',
    args: '[host...]',
    summary: 'create a cluster on this host, or on all listed hosts',
    example: 'setup --group telemetry',
    options: {
      '--from <file>': 'take over from the running Sentinel or Patroni that has this configuration file',
      '--group <name>': 'the name of the group, by which clients find its master (default: main)',
      '--engine <name>': 'use only the servers of this engine: redis or postgres',
      '--hosts <count>': 'how many further hosts may join with the token (default: 2, or the other Sentinels)',
      '--virtual-address <address>': 'an unused IP address of this subnet, which then follows the master',
      '--tls': 'give the servers certificates that renew themselves; Redis then accepts only TLS',
      '--without-server': 'run only a monitor on this host',
      '--assume-new': 'with a list: take a host on which no monitor runs for one that has no cluster',
      '--replace-data': "with a list: replace a server's data that is not the cluster's, after making a copy",
      '--without-watchdog': 'set watchdog: false, and accept that a master may outlive its monitor',
      ...TOKEN,
      ...HOST,
      ...TIMEOUT,
      ...DRY_RUN,
      ...JSON_OUTPUT,
    },
    run: async (io, options, hosts) => (await import('./setup/setup.js')).setUp(io, options, hosts),
  }),
  defineCommand({
    name: 'invite',
    summary: 'print the command with which a host joins',
    example: 'invite --hosts 2 --expires 1d',
    options: {
      '--hosts <count>': 'how many hosts may join with the token (default: 1)',
      ...TOKEN,
      ...DRY_RUN,
      ...JSON_OUTPUT,
    },
    run: async (io, options) => (await import('./setup/invite.js')).invite(io, options),
  }),
  defineCommand({
    name: 'join',
    args: '<address>',
    summary: 'add this host to a cluster',
    example: 'join 10.0.0.5',
    options: {
      '--from <file>': "in a takeover: this host's sentinel.conf (default: as on the first host), or Patroni's file",
      '--token-file <file>': 'read the token from this file (default: QUORATE_TOKEN, or else the terminal)',
      '--arbiter': 'only vote, without a server',
      '--replace-data': "replace a server's data that is not the cluster's, after making a copy",
      ...HOST,
      ...TIMEOUT,
      ...DRY_RUN,
      ...JSON_OUTPUT,
    },
    run: async (io, options, address) => (await import('./setup/join.js')).join(io, options, address),
  }),
];
