// The engine for MongoDB replica sets, which elect their own primary.

import { majorityOf } from '../../../sentinel/index.js';
import type { WatchedKind } from '../contract/engine-kind.js';
import { prepareTls } from '../http/prepare-tls.js';
import { MONGODB_KEYS, mongodbDefaults } from './keys.js';
import { MongoMember, type ReplicaSet } from './member.js';
import { planMembers } from './membership.js';
import { steerMongodb } from './steering.js';

export const mongodbKind: WatchedKind<'mongodb', typeof MONGODB_KEYS> = {
  name: 'mongodb',
  defaultPort: 27_017,
  elects: 'servers',
  isActiveActive: false,
  keys: MONGODB_KEYS,
  sharedKeys: ['replica_set', 'auth_source', 'max_delay', 'stuck_after'].map((key) => `mongodb.${key}`),
  sharedTexts: ['mongodb.replica_set', 'mongodb.auth_source'],
  minWorking: (_values, servers) => majorityOf(servers),
  open: ({ auth, tls, engineKeys, servers = [] }, caller) => {
    const settings = engineKeys.mongodb ?? mongodbDefaults();
    const set: ReplicaSet = { ...caller, auth, tls: prepareTls(tls, 'mongodb'), settings, servers, members: new Map() };
    return {
      attach: (server) => {
        const member = new MongoMember(server, set);
        set.members.set(server, member);
        return member;
      },
      steering: { ...steerMongodb(set), planMembers: (change) => planMembers(set, change) },
    };
  },
};
