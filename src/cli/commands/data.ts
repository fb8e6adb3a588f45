// The commands that restart servers, and that back up, restore and rebuild their data.

import { AppError } from '../../platform/errors.js';
import { readPastTime } from '../terminal/time.js';
import { DRY_RUN, GROUP, JSON_OUTPUT, TIMEOUT, YES, defineCommand, type Entry, type Family } from './definition.js';
import { submit } from './operations.js';

const FORCE = { '--force': 'proceed even if writes stop without the replica' };
const UNSAVED = { '--force': 'proceed even if the present data cannot be saved' };

const BACKUP: Family = {
  name: 'backup',
  summary: 'take, list or verify backups',
  commands: [
    defineCommand({
      name: 'backup create',
      summary: 'back up each group, on a replica if possible',
      example: 'backup create --verify',
      options: { ...GROUP, '--verify': 'then restore it into a scratch server', ...DRY_RUN, ...JSON_OUTPUT },
      isDefault: true,
      isChange: true,
      run: async (io, options) => (await import('./data/backup.js')).createBackups(io, options),
    }),
    defineCommand({
      name: 'backup list',
      summary: 'list the backups on all hosts',
      example: 'backup list',
      options: { ...GROUP, ...JSON_OUTPUT },
      run: async (io, options) => (await import('./data/backup.js')).listBackups(io, options),
    }),
    defineCommand({
      name: 'backup verify',
      args: '[id]',
      summary: 'restore a backup into a scratch server',
      example: 'backup verify',
      options: { ...GROUP, ...JSON_OUTPUT },
      run: async (io, options, id) => (await import('./data/backup.js')).verifyBackup(io, options, id),
    }),
    defineCommand({
      name: 'backup config',
      args: '[id]',
      summary: 'print the cluster configuration in a backup',
      example: 'backup config',
      options: { ...GROUP, ...JSON_OUTPUT },
      run: async (io, options, id) => (await import('./data/backup.js')).printConfiguration(io, options, id),
    }),
  ],
};

export const DATA_COMMANDS: readonly Entry[] = [
  defineCommand({
    name: 'restart',
    args: '[address]',
    takesHosts: true,
    summary: 'restart PostgreSQL servers in the right order',
    example: 'restart',
    options: {
      ...GROUP,
      '--in-place': 'restart the master without a switchover',
      ...FORCE,
      ...YES,
      ...TIMEOUT,
      ...DRY_RUN,
      ...JSON_OUTPUT,
    },
    completes: 'servers',
    isChange: true,
    run: (io, options, host) => submit(io, options, { kind: 'restart', host, in_place: options.inPlace }),
  }),
  BACKUP,
  defineCommand({
    name: 'restore',
    args: '[id]',
    summary: 'restore a group from a backup, or to a point in time',
    example: 'restore latest --dry-run',
    options: {
      ...GROUP,
      '--time <time>': 'recover PostgreSQL up to this time',
      '--settings': "also restore the group's shared settings",
      '--delta': "overwrite a replica's files, to need no second copy",
      ...UNSAVED,
      ...YES,
      ...TIMEOUT,
      ...DRY_RUN,
      ...JSON_OUTPUT,
    },
    isChange: true,
    async run(io, { time, settings, delta, ...options }, id) {
      if ((id === undefined) === (time === undefined) || id?.includes(':') === true) {
        const hint = 'See ts backup list.';
        throw new AppError('E_USAGE', 'give exactly one of: the ID of a backup, latest, --time', { hint });
      }
      const backup = time === undefined ? id : readPastTime(time, (io.nowUnixMs ?? Date.now)());
      return submit(io, options, { kind: 'restore', backup, settings, delta });
    },
  }),
  defineCommand({
    name: 'adopt',
    args: '<address>',
    summary: "make one server's data that of its whole group",
    example: 'adopt 10.0.0.5 --dry-run',
    options: { ...GROUP, ...UNSAVED, ...YES, ...TIMEOUT, ...DRY_RUN, ...JSON_OUTPUT },
    completes: 'servers',
    isChange: true,
    run: (io, options, host) => submit(io, options, { kind: 'adopt', host }),
  }),
  defineCommand({
    name: 'reinit',
    args: '<address>',
    summary: "discard a replica's data, and copy it anew",
    example: 'reinit 10.0.0.7',
    options: { ...GROUP, ...FORCE, ...YES, ...TIMEOUT, ...DRY_RUN, ...JSON_OUTPUT },
    completes: 'servers',
    isChange: true,
    run: (io, options, host) => submit(io, options, { kind: 'reinit', host }),
  }),
];
