// The commands that read and change the cluster configuration.

import { defineCommand, DRY_RUN, GROUP, JSON_OUTPUT, type Definition, type Entry } from './definition.js';

const CHANGE = {
  '--reason <text>': 'record a reason in the history',
  '--force': 'accept a change that would stop writes or end a guarantee',
  ...DRY_RUN,
  ...JSON_OUTPUT,
};

const RELEASE_OPTIONS = { ...CHANGE, '--force': 'accept a missing host, or that clients lose their master' };

const changes = () => import('./config/change.js');
const releases = () => import('./config/release.js');

export const CONFIG: Entry = {
  name: 'config',
  summary: 'show or change the shared settings',
  commands: [
    defineCommand({
      name: 'config show',
      summary: 'print the cluster configuration',
      example: 'config show',
      options: { '--revision <number>': 'print an earlier revision', ...JSON_OUTPUT },
      run: async (io, options) => (await import('./config/show.js')).showConfig(io, options),
    }),
    defineCommand({
      name: 'config set',
      args: '<key> <value>',
      summary: 'change one setting on all hosts',
      example: 'config set down_after 3s --group telemetry',
      options: { ...GROUP, ...CHANGE },
      isChange: true,
      run: async (io, options, key, value) => (await changes()).setKey(io, options, key, value),
    }),
    defineCommand({
      name: 'config unset',
      args: '<key>',
      summary: 'return one setting to its default',
      example: 'config unset quorum --group telemetry',
      options: { ...GROUP, ...CHANGE },
      isChange: true,
      run: async (io, options, key) => (await changes()).setKey(io, options, key, undefined),
    }),
    defineCommand({
      name: 'config edit',
      args: '[file]',
      summary: 'change the configuration in an editor',
      example: 'config edit',
      options: { '--yes': 'apply the changes without asking', ...CHANGE },
      completes: 'files',
      run: async (io, options, file) => (await import('./config/edit.js')).editInEditor(io, options, file),
    }),
    defineCommand({
      name: 'config apply',
      args: '<file>',
      summary: 'apply the shared settings of a file to all hosts',
      example: 'config apply /etc/quorate/quorate.yaml --dry-run',
      options: { '--prune': 'also remove the groups and receivers that the file does not list', ...CHANGE },
      isChange: true,
      completes: 'files',
      run: async (io, options, file) => (await changes()).applyFile(io, options, file),
    }),
    defineCommand({
      name: 'config pull',
      summary: "update the members in this host's file",
      example: 'config pull',
      options: { ...DRY_RUN, ...JSON_OUTPUT },
      run: async (io, options) => (await import('./setup/upkeep.js')).pullMembers(io, options),
    }),
    defineCommand({
      name: 'config history',
      summary: 'list who changed what, and when',
      example: 'config history',
      options: JSON_OUTPUT,
      run: async (io, options) => (await import('./config/show.js')).showHistory(io, options),
    }),
    defineCommand({
      name: 'config rollback',
      args: '<revision>',
      summary: 'return to the settings of an earlier revision',
      example: 'config rollback 4',
      options: { '--prune': 'also remove the groups that were added since', ...CHANGE },
      isChange: true,
      run: async (io, options, revision) => (await changes()).rollBack(io, options, revision),
    }),
  ],
};

export const ADD_GROUP: Definition = defineCommand({
  name: 'add group',
  args: '<name>',
  summary: 'start to supervise a group on all hosts',
  example: 'add group cache --servers 10.0.0.5:6380,10.0.0.6:6380,10.0.0.7:6380',
  options: {
    '--servers <list>': 'its servers, separated by commas (default: the entry in quorate.yaml)',
    '--engine <name>': 'its engine (default: redis)',
    '--set <key=value...>': 'further settings',
    ...CHANGE,
  },
  isChange: true,
  run: async (io, options, name) => (await changes()).addGroup(io, options, name),
});

export const REMOVE_GROUP: Definition = defineCommand({
  name: 'remove group',
  args: '<name>',
  summary: 'release one group, without asking',
  example: 'remove group cache',
  options: RELEASE_OPTIONS,
  isChange: true,
  run: async (io, options, group) => (await releases()).release(io, { ...options, group, yes: true }),
});

export const RELEASE: Definition = defineCommand({
  name: 'release',
  summary: 'turn groups back into plain replication',
  example: 'release --group cache',
  options: { ...GROUP, '--yes': 'do not ask for confirmation', ...RELEASE_OPTIONS },
  isChange: true,
  run: async (io, options) => (await releases()).release(io, options),
});
