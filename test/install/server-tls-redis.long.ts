import { advised } from '../kit/suggested-commands.js';
import { testServerTls } from './server-tls.js';

const cli = (host: string) =>
  `REDISCLI_AUTH=$(cat /etc/quorate/redis-password) redis-cli -e --tls --cacert /root/ca.pem -h ${host}`;
const LOCAL = cli('127.0.0.1');

describe('ts setup --tls with Redis on three stock Debian hosts', function () {
  this.timeout(400_000);
  testServerTls({
    downloaded: undefined,
    serverPackage: 'redis-server',
    unit: 'redis-server',
    passwordFile: 'redis-password',
    prepare: (value) => `redis-cli SET ${value} 1`,
    write: (host, value) => `${cli(host)} SET ${value} 1`,
    has: (host, value) => `${cli(host)} GET ${value} | grep -x 1`,
    example: (output, value) => `${advised('redis-cli', output)} GET ${value} < /etc/quorate/redis-password | grep 1$`,
    links: `${LOCAL} INFO server | grep run_id; ${LOCAL} CLIENT LIST TYPE replica | grep -o '^id=[0-9]*' | sort`,
    reload: `${LOCAL} CONFIG SET tls-cert-file /etc/quorate/issued-telemetry.pem`,
    kill: 'kill -KILL $(pidof redis-server)',
    warning: 'will accept only TLS on that port',
  });
});
