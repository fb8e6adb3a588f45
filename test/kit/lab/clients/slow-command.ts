// Sends one slow command through ioredis with its default options, which resend it after each lost connection.

import { Redis } from 'ioredis';

export interface SlowCommandPlan {
  readonly group: string;
  /** The addresses of the monitors. */
  readonly monitors: readonly string[];
  readonly password: string;
  readonly seconds: number;
}

const { group, monitors, password, seconds } = JSON.parse(process.argv[2] ?? '') as SlowCommandPlan;
// The port-blocking fence exempts the monitor's user.
process.setuid?.('nobody');
const redis = new Redis({ name: group, password, sentinels: monitors.map((host) => ({ host, port: 26_379 })) });
redis.on('error', (error) => console.log(String(error)));
console.log(await redis.call('DEBUG', 'SLEEP', seconds).catch(String));
redis.disconnect();
