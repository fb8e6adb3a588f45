// The commands for planned maintenance and for recovery.

import { verdictOf } from '../../api/host.js';
import { EXIT } from '../../platform/errors.js';
import { printableLines } from '../../platform/values/printable.js';
import { operatorName } from '../client/operator.js';
import { fetchHost } from '../client/requests.js';
import { withHostMonitor } from '../client/session.js';
import { renderJson } from '../terminal/json-output.js';
import { DATA_COMMANDS } from './data.js';
import { defineCommand, DRY_RUN, GROUP, JSON_OUTPUT, TIMEOUT, YES, type Entry } from './definition.js';
import { LOST } from './lost.js';
import { OPERATION, submit } from './operations.js';

const PARALLEL = { '--parallel <count>': 'number of groups to change at a time (default: 16)' };

export const MAINTENANCE_COMMANDS: readonly Entry[] = [
  defineCommand({
    name: 'drain',
    args: '<host>',
    takesHosts: true,
    summary: 'move all masters off a host so that it can be restarted',
    example: 'drain 10.0.0.5',
    options: {
      '--check': 'only report whether the host is safe to restart now',
      '--owner <name>': 'owner of the drain (default: your user name)',
      '--reason <text>': 'reason, shown in the status output',
      '--spread': 'spread its masters evenly over the other hosts',
      ...PARALLEL,
      ...YES,
      ...DRY_RUN,
      ...JSON_OUTPUT,
    },
    isChange: true,
    async run(io, options, host) {
      const { check, owner = operatorName(io.env), reason, spread, json } = options;
      if (check !== true) return submit(io, options, { kind: 'drain', host, owner, reason, spread });
      const found = await withHostMonitor(io, host, options, fetchHost);
      io.stdout.write(json === true ? renderJson(found) : `${printableLines(verdictOf(host, found).join('\n'))}\n`);
      return found.is_safe ? EXIT.ok : EXIT.failed;
    },
  }),
  defineCommand({
    name: 'undrain',
    args: '<host>',
    takesHosts: true,
    summary: 'return a drained host to service',
    example: 'undrain 10.0.0.5',
    options: {
      '--owner <name>': 'owner of the drain (default: your user name)',
      '--force': "end another owner's drain, and skip steps that fail",
      '--spread': 'then even out the masters over all hosts',
      ...PARALLEL,
      ...YES,
      ...DRY_RUN,
      ...JSON_OUTPUT,
    },
    isChange: true,
    run: (io, { owner = operatorName(io.env), spread, ...options }, host) =>
      submit(io, options, { kind: 'undrain', host, owner, spread }),
  }),
  defineCommand({
    name: 'rolling',
    args: '<command...>',
    summary: 'drain each host in turn, run a command, and undrain it',
    example: 'rolling -- ssh {host} apt-get -y upgrade',
    options: {
      ...TIMEOUT,
      '--full-stop <command>': 'first stop all hosts with this shell command',
      '--resume': 'continue a run that has stopped or was interrupted',
      '--spread': 'keep the masters spread evenly over the hosts',
      ...PARALLEL,
      ...YES,
      ...DRY_RUN,
      ...JSON_OUTPUT,
    },
    isChange: true,
    run: async (io, options, command) => (await import('./operations/rolling.js')).rolling(io, command, options),
  }),
  defineCommand({
    name: 'rebalance',
    summary: 'spread masters or RabbitMQ queue leaders over the hosts',
    example: 'rebalance --group broker',
    options: {
      ...GROUP,
      '--masters': 'even out the masters of all led groups',
      ...PARALLEL,
      ...YES,
      ...DRY_RUN,
      ...JSON_OUTPUT,
    },
    isChange: true,
    run: (io, options) => submit(io, options, { kind: 'rebalance', spread: options.masters }),
  }),
  ...DATA_COMMANDS,
  OPERATION,
  LOST,
  defineCommand({
    name: 'reset-cluster',
    summary: 'remove lost hosts, even if they are the majority',
    example: 'reset-cluster --dry-run',
    options: {
      ...GROUP,
      '--config-only': 'only make the configuration changeable again',
      ...YES,
      ...DRY_RUN,
      ...JSON_OUTPUT,
    },
    isChange: true,
    run: async (io, options) => (await import('./cluster/reset-cluster.js')).resetCluster(io, options),
  }),
];
