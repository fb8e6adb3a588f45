// Three stock hosts with Redis, under Quorate or under Redis Sentinel. Each scenario forms them anew.

import { randomBytes } from 'node:crypto';
import type { DebianHost } from '../debian-host.js';
import { asTyped } from '../site.js';

export const GROUP = 'telemetry';
export type Trio = readonly [DebianHost, DebianHost, DebianHost];

export interface Supervisor {
  /** Makes a group of three stock servers, with the first as its master. @returns the servers' password */
  form(hosts: Trio): Promise<string>;
}

/** The quick start of the README. */
export const QUORATE: Supervisor = {
  async form([first, ...others]) {
    const invitation = await first.run(asTyped(`ts setup --group ${GROUP}`, []));
    for (const host of others) await host.run(asTyped(`ts join ${first.address}`, [invitation]));
    await first.until('ts show server');
    return (await first.run('cat /etc/quorate/redis-password')).trim();
  },
};

/**
 * Debian's files, with Quorate's default `down_after`. The default `failover-timeout` would delay the retry after a
 * split vote by six minutes.
 */
export const SENTINEL: Supervisor = {
  async form(hosts) {
    const [first] = hosts;
    const password = randomBytes(16).toString('hex');
    const configure = (host: DebianHost) => `
      printf '%s\\n' 'bind * -::*' 'requirepass ${password}' 'masterauth ${password}' \\
        '${host === first ? '' : `replicaof ${first.address} 6379`}' >> /etc/redis/redis.conf
      sed -i /mymaster/d /etc/redis/sentinel.conf
      printf 'sentinel %s\\n' 'monitor ${GROUP} ${first.address} 6379 2' 'auth-pass ${GROUP} ${password}' \\
        'down-after-milliseconds ${GROUP} 5000' 'failover-timeout ${GROUP} 10000' >> /etc/redis/sentinel.conf
      systemctl restart redis-server`;
    for (const host of hosts) await host.run(configure(host));
    await first.until(`REDISCLI_AUTH=${password} redis-cli INFO replication | grep -c online | grep -x 2`);
    for (const host of hosts) await host.run('systemctl unmask redis-sentinel && systemctl start redis-sentinel');
    for (const host of hosts) await host.until(`redis-cli -p 26379 INFO | grep 'status=ok.*slaves=2,sentinels=3'`);
    return password;
  },
};

/** Keeps the files that `WIPE` restores. The only change to them permits `DEBUG SLEEP`. */
export const KEEP_STOCK_FILES = `
  echo 'enable-debug-command yes' >> /etc/redis/redis.conf
  cp -a /etc/redis stock-redis`;

/** Leaves a host as it was after the installation, with an empty server. */
export const WIPE = `
  systemctl stop --no-block redis-server redis-sentinel 'quorate*'
  systemctl kill --signal KILL redis-server redis-sentinel 'quorate*' || true
  systemctl stop redis-server redis-sentinel 'quorate*'
  systemctl disable --quiet quorated 2> /dev/null || true
  systemctl reset-failed
  if command -v ts > /dev/null; then /usr/lib/quorate/bin/quorate-open; fi
  nft flush ruleset
  rm -rf /etc/redis /etc/quorate/* /var/lib/quorate/* /var/lib/redis/* /var/log/redis/*
  cp -a stock-redis /etc/redis
  systemctl start redis-server`;
