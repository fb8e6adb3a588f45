// The list of engines. To add one, create a folder next to this file and export its kind here.

export { appKind as app } from './app/app-kind.js';
export { commandKind as command } from './command/command-kind.js';
export { galeraKind as galera } from './galera/galera-kind.js';
export { httpKind as http } from './http/http-kind.js';
export { mongodbKind as mongodb } from './mongodb/mongodb-kind.js';
export { postgresKind as postgres } from './postgres/postgres-kind.js';
export { rabbitmqKind as rabbitmq } from './rabbitmq/rabbitmq-kind.js';
export { redisKind as redis } from './redis/redis-kind.js';
export { serviceKind as service } from './checked/checked-kind.js';
