// The commands that manage access keys.

import { defineCommand, DRY_RUN, JSON_OUTPUT, type Entry } from './definition.js';

const CHANGE = { '--reason <text>': 'record a reason in the history', ...DRY_RUN, ...JSON_OUTPUT };

const keys = () => import('./key/keys.js');

export const KEY: Entry = {
  name: 'key',
  summary: 'create, list or revoke access keys',
  commands: [
    defineCommand({
      name: 'key create',
      args: '<name>',
      summary: 'create an access key and print it',
      example: 'key create alice --role operate --expires 90d',
      options: {
        '--role <role>': 'read (default), operate or admin',
        '--expires <duration>': 'how long the key is valid (default: until revoked)',
        ...CHANGE,
      },
      isChange: true,
      run: async (io, options, name) => (await keys()).createKey(io, options, name),
    }),
    defineCommand({
      name: 'key list',
      summary: 'list the access keys',
      example: 'key list',
      options: JSON_OUTPUT,
      run: async (io, options) => (await keys()).listKeys(io, options),
    }),
    defineCommand({
      name: 'key revoke',
      args: '<name>',
      summary: 'revoke an access key on all hosts',
      example: 'key revoke alice',
      options: CHANGE,
      isChange: true,
      run: async (io, options, name) => (await keys()).revokeKey(io, options, name),
    }),
    defineCommand({
      name: 'key anonymous',
      args: '<policy>',
      summary: 'allow or deny reading without a key',
      example: 'key anonymous deny',
      options: CHANGE,
      isChange: true,
      run: async (io, options, policy) => (await keys()).setAnonymous(io, options, policy),
    }),
  ],
};
