import { expect } from 'chai';
import { advised } from '../kit/suggested-commands.js';
import { testServerTls } from './server-tls.js';
import { POSTGRES_PACKAGES } from './site.js';

const psql = (host: string) =>
  `PGPASSWORD=app psql -XAt 'host=${host} user=app sslmode=verify-full sslrootcert=/root/ca.pem connect_timeout=5' -c`;
const LOCAL = 'env -C / runuser -u postgres -- psql -XAt';

describe('ts setup --tls with PostgreSQL on three stock Debian hosts', function () {
  this.timeout(400_000);
  testServerTls({
    downloaded: POSTGRES_PACKAGES,
    serverPackage: 'postgresql',
    unit: 'postgresql@15-main',
    passwordFile: 'postgres-password',
    prepare: (value) => `${LOCAL} -c "create role app login password 'app'" -c 'create database app owner app'
      ${LOCAL} -d app -c "set role app; create table items as select '${value}'::text as item"
      echo 'hostssl app app 10.0.0.0/24 scram-sha-256' >> /etc/postgresql/15/main/pg_hba.conf`,
    write: (host, value) => `${psql(host)} "insert into items values ('${value}')"`,
    has: (host, value) => `${psql(host)} "select distinct 1 from items where item = '${value}'" | grep -x 1`,
    example: (output, value) => `PGPASSWORD=app ${advised('psql', output)} app -c 'table items' | grep ${value}`,
    links: `${LOCAL} -c "select pg_postmaster_start_time(), pid from pg_stat_replication where state = 'streaming' order by pid"`,
    reload: 'systemctl reload postgresql',
    // A commit that no standby gets, so that the server must be rewound.
    kill: `nft 'table ip cut { chain out { type filter hook output priority 0; oif eth0 tcp sport 5432 drop; }; }'
      ${LOCAL} -d app -c "insert into items values ('secret-value-lost')"
      kill -KILL $(head -1 /var/lib/postgresql/15/main/postmaster.pid)
      until ts show server | grep -E '^10.0.0.[67] +master '; do sleep 1; done; nft delete table ip cut`,
    warning: 'still accepts clients without TLS',
    afterFailover: async (old) => {
      expect(await old.run('journalctl -u quorate-postgres -o cat')).to.include('server rewound');
      expect(await old.run(`${LOCAL} -c 'show primary_conninfo'`)).to.include('sslmode=verify-full');
    },
  });
});
