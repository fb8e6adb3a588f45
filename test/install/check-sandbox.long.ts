import { expect } from 'chai';
import type { DebianHost } from './debian-host.js';
import { InstallSite } from './site.js';

describe("ts check config, with the operator's programs on a stock host", function () {
  this.timeout(600_000);
  let site: InstallSite;
  let host: DebianHost;

  before(async () => {
    site = await InstallSite.open(undefined, { hosts: 1 });
    host = site.host('10.0.0.5');
    await site.installQuorate();
    await host.run(`printf '#!/bin/sh\\nexit 0\\n' > /root/check; chmod 755 /root/check
      printf '#!/bin/sh\\ntouch /srv/checked\\n' > /usr/local/bin/writer; chmod 755 /usr/local/bin/writer; chmod 777 /srv`);
  });
  after(() => site?.close());

  /** The output and the exit code. */
  function check(keys: object): Promise<string> {
    const addresses = [{ address: '10.0.0.100/32', interface: 'eth0' }];
    const group = { name: 'proxy', engine: 'service', servers: ['10.0.0.5:80'], virtual_addresses: addresses, ...keys };
    const text = JSON.stringify({ monitor: { address: '10.0.0.5' }, groups: [group] });
    return host.run(`cat > q.yaml <<'END'\n${text}\nEND\nts check config q.yaml 2>&1 && echo exit 0 || echo exit $?`);
  }

  it('refuses a check in /root, and accepts it where the advice puts it', async () => {
    expect(await check({ check: { command: ['/root/check'] } })).to.match(
      /problem: q.yaml:1:\d+ +groups\[0\].check.command\[0\]: fails when the monitor runs it.*Move it to \/usr\/local\/bin[^]*exit 1/,
    );
    await host.run('cp /root/check /usr/local/bin/');
    expect(await check({ check: { command: ['/usr/local/bin/check'] } })).to.match(/is ready[^]*exit 0/);
  });

  it("runs a check as the monitor's user, with its arguments unchanged", async () => {
    const command = ['sh', '-c', 'test "$(id -un) $0 ${#1}" = "quorate a b 4"', 'a b', '%n$x'];
    expect(await check({ check: { command } })).to.match(/exit 0/);
  });

  it('refuses a check that writes, until a drop-in allows it', async () => {
    const keys = { check: { command: ['/usr/local/bin/writer'] } };
    expect(await check(keys)).to.match(/Read-only file system[^]*exit 1/);
    await host.run(`mkdir -p /etc/systemd/system/quorated.service.d; cd /etc/systemd/system/quorated.service.d
      printf '[Service]\\nReadWritePaths=/srv\\n' > override.conf; systemctl daemon-reload`);
    expect(await check(keys)).to.match(/exit 0/);
  });

  it('refuses a hook that the monitor could not start, and runs none', async () => {
    await host.run('rm -f /srv/checked');
    const hooks = { claim: ['/usr/local/bin/writer'], release: ['/root/check'], verify: ['true'] };
    const output = await check({ address_mode: 'hooks', address_hooks: hooks });
    expect(output, output).to.match(/address_hooks.release\[0\]: cannot be run by the monitor[^]*not ready: 1 problem/);
    await host.run('test ! -e /srv/checked');
  });
});
