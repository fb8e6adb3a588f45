// The commands that read and change the cluster configuration.

import { defineCommand, DRY_RUN, GROUP, JSON_OUTPUT, YES, type Definition, type Entry } from './definition.js';
import { submit } from './operations.js';

const CHANGE = {
  '--reason <text>': 'record a reason in the history',
  '--force': 'accept a change that would stop writes or end a guarantee',
  '--yes': 'confirm a change that weakens durability, fencing or backups',
  ...DRY_RUN,
  ...JSON_OUTPUT,
};

const RELEASE_OPTIONS = {
  '--reason <text>': CHANGE['--reason <text>'],
  '--force': 'accept a missing host, or that clients lose their master',
  ...DRY_RUN,
  ...JSON_OUTPUT,
};

const changes = () => import('./config/change.js');
const additions = () => import('./config/add.js');
const addresses = () => import('./config/address.js');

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
      options: { ...CHANGE, '--yes': 'apply the changes without asking' },
      completes: 'files',
      run: async (io, options, file) => (await import('./config/edit.js')).editInEditor(io, options, file),
    }),
    defineCommand({
      name: 'config apply',
      args: '<file>',
      summary: 'merge a file into the shared settings',
      example: 'config apply cluster.yaml --dry-run',
      options: { '--prune': 'also remove or reset all that the file does not list, and undo commands', ...CHANGE },
      isChange: true,
      completes: 'files',
      run: async (io, options, file) => (await changes()).applyFile(io, options, file),
    }),
    defineCommand({
      name: 'config pull',
      summary: "update the members in this host's files",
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

export const ADDITIONS: readonly Definition[] = [
  defineCommand({
    name: 'add group',
    args: '<name>',
    summary: 'start to supervise a group on all hosts',
    example: 'add group cache --servers 10.0.0.5:6380,10.0.0.6:6380,10.0.0.7:6380 --password-file password',
    options: {
      '--servers <list>': 'its servers, separated by commas (default: the entry in quorate.yaml)',
      '--engine <name>': 'its engine (default: redis)',
      '--password-file <file>': 'give the monitors the password in this file',
      '--user <name>': 'the user that has this password',
      '--set <key=value...>': 'further settings',
      ...CHANGE,
    },
    isChange: true,
    run: async (io, options, name) => (await additions()).addGroup(io, options, name),
  }),
  defineCommand({
    name: 'add address',
    args: '<address>',
    summary: 'add a virtual address that follows the master',
    example: 'add address 10.0.0.100',
    options: {
      '--interface <name>': 'its interface on every host (default: the one whose subnet contains it)',
      '--readers': 'let it follow a healthy replica instead',
      ...GROUP,
      ...CHANGE,
    },
    isChange: true,
    run: async (io, options, address) => (await addresses()).addAddress(io, options, address),
  }),
  defineCommand({
    name: 'add receiver',
    args: '<name> [url]',
    summary: 'send notifications to a URL',
    example: 'add receiver chat https://hooks.example.org/quorate',
    options: {
      '--url-file <file>': 'read the URL from this file, if it is a secret',
      '--secret-file <file>': "the password of the URL's user, or the key that signs a webhook's requests",
      '--from <address>': 'the sender of the mail',
      '--to <list>': 'its recipients, separated by commas',
      '--events <list>': 'send only these events, separated by commas',
      '--set <key=value...>': 'further settings',
      ...CHANGE,
    },
    isChange: true,
    run: async (io, options, name, url) => (await additions()).addReceiver(io, options, name, url),
  }),
];

export const REMOVALS: readonly Definition[] = [
  defineCommand({
    name: 'remove group',
    args: '<name>',
    summary: 'release one group',
    example: 'remove group cache',
    options: { ...YES, ...RELEASE_OPTIONS },
    isChange: true,
    run: (io, options, group) => submit(io, options, { kind: 'release', group, reason: options.reason }),
  }),
  defineCommand({
    name: 'remove address',
    args: '<address>',
    summary: 'remove a virtual address',
    example: 'remove address 10.0.0.100 --force',
    options: { ...GROUP, ...CHANGE },
    isChange: true,
    run: async (io, options, address) => (await addresses()).removeAddress(io, options, address),
  }),
  defineCommand({
    name: 'remove receiver',
    args: '<name>',
    summary: 'stop sending notifications to a receiver',
    example: 'remove receiver chat',
    options: CHANGE,
    isChange: true,
    run: async (io, options, name) => (await additions()).removeReceiver(io, options, name),
  }),
];

export const RELEASE: Definition = defineCommand({
  name: 'release',
  summary: 'turn groups back into plain replication',
  example: 'release --group cache',
  options: { ...GROUP, ...YES, ...RELEASE_OPTIONS },
  isChange: true,
  run: (io, options) => submit(io, options, { kind: 'release', reason: options.reason }),
});
