// All engines. A new one is a folder beside this file and a line here.
export { appKind as app } from './app/app-kind.js';
export { postgresKind as postgres } from './postgres/postgres-kind.js';
export { redisKind as redis } from './redis/redis-kind.js';
