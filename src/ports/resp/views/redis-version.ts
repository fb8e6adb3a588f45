/**
 * The version of Redis whose Sentinel this port imitates. It is shown to clients, which choose their commands by it.
 */
export const REDIS_VERSION = '7.0.15';
