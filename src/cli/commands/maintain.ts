// The commands for planned maintenance and for recovery.

import { AppError } from '../../platform/errors.js';
import { groupPath } from '../client/requests.js';
import { DATA_COMMANDS } from './data.js';
import { defineCommand, DRY_RUN, GROUP, JSON_OUTPUT, TIMEOUT, YES, type Entry } from './definition.js';
import { changeGroup } from './group-change.js';
import { LOST } from './lost.js';

const PARALLEL = { '--parallel <count>': 'number of groups to change at a time (default: 16)' };

export const MAINTENANCE_COMMANDS: readonly Entry[] = [
  defineCommand({
    name: 'drain',
    args: '<host>',
    summary: 'move all masters off a host so that it can be restarted',
    example: 'drain 10.0.0.5',
    options: {
      '--check': 'only report whether the host is safe to restart now',
      '--owner <name>': 'owner of the drain (default: your user name)',
      '--reason <text>': 'reason, shown in the status output',
      '--spread': 'spread its masters evenly over the other hosts',
      ...PARALLEL,
      ...DRY_RUN,
      ...JSON_OUTPUT,
    },
    isChange: true,
    run: async (io, options, host) => (await import('./drain/drain.js')).drain(io, host, options),
  }),
  defineCommand({
    name: 'undrain',
    args: '<host>',
    summary: 'return a drained host to service',
    example: 'undrain 10.0.0.5',
    options: {
      '--owner <name>': 'owner of the drain (default: your user name)',
      '--force': "end another owner's drain, and skip steps that fail",
      '--spread': 'then even out the masters over all hosts',
      ...PARALLEL,
      ...DRY_RUN,
      ...JSON_OUTPUT,
    },
    isChange: true,
    run: async (io, options, host) => (await import('./drain/drain.js')).undrain(io, host, options),
  }),
  defineCommand({
    name: 'rolling',
    args: '<command...>',
    summary: 'drain each host in turn, run a command, and undrain it',
    example: 'rolling -- ssh {host} apt-get -y upgrade',
    options: {
      ...TIMEOUT,
      '--full-stop <command>': 'first stop all hosts with this shell command',
      '--resume <hosts>': 'resume a stopped run on these comma-separated hosts',
      '--spread': 'keep the masters spread evenly over the hosts',
      ...PARALLEL,
      ...DRY_RUN,
      ...JSON_OUTPUT,
    },
    isChange: true,
    run: async (io, options, command) => (await import('./drain/rolling.js')).rolling(io, command, options),
  }),
  defineCommand({
    name: 'rebalance',
    summary: 'spread masters or RabbitMQ queue leaders over the hosts',
    example: 'rebalance --group broker',
    options: {
      ...GROUP,
      '--masters': 'even out the masters of all led groups',
      ...PARALLEL,
      ...DRY_RUN,
      ...JSON_OUTPUT,
    },
    isChange: true,
    async run(io, options) {
      if (options.masters === true) return (await import('./drain/spread.js')).rebalanceMasters(io, options);
      const { post } = await import('./drain/drain.js');
      return changeGroup(io, options, {
        describe({ group, engine }) {
          if (engine !== 'rabbitmq')
            throw new AppError('E_ENGINE_OPERATION', `${group} has no queue leaders to rebalance`);
          return `rebalance the queue leaders of ${group}`;
        },
        send: (client, group) => post(client, `${groupPath(group)}/rebalance`),
      });
    },
  }),
  ...DATA_COMMANDS,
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
