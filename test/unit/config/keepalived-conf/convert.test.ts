import { writeFileSync } from 'node:fs';
import { expect } from 'chai';
import { parse } from 'yaml';
import { convertKeepalivedConf } from '../../../../src/config/keepalived-conf/convert.js';
import { ts } from '../../cli/ts-bed.js';
import { loadText } from '../load-text.js';
import { useTempDirectory } from '../../../kit/temp-directory.js';

const PAIR = `vrrp_script alive {
  script "killall -0 haproxy"
  interval 2
  weight 2
}
vrrp_instance proxy {
  state MASTER
  interface eth0
  virtual_router_id 7
  priority 101
  authentication {
    auth_type PASS
    auth_pass swordfish-and-more
  }
  unicast_src_ip 10.0.0.5
  unicast_peer {
    10.0.0.6
  }
  virtual_ipaddress {
    10.0.0.100
  }
  track_script {
    alive
  }
}
`;
const SECOND = PAIR.slice(PAIR.indexOf('vrrp_instance')).replace('proxy', 'second').replace('.100', '.101 dev eth1');

const convert = (text: string) => convertKeepalivedConf({ file: 'k.conf', text }, 'lb1');
const groupsOf = (text: string) => parse(convert(text)).groups;
const withScript = (script: string) => groupsOf(PAIR.replace('killall -0 haproxy', script))[0];
const load = (text: string) => loadText(text, { hostName: 'lb1', isOwnAddress: (host) => host === '10.0.0.5' });

describe('the conversion of a keepalived.conf', () => {
  const at = useTempDirectory();

  it('turns a pair of HAProxy into a file that is valid once it has a port and a third voter', () => {
    const text = convert(PAIR);
    expect(text).to.include('Replace <arbiter> with a third host').and.not.include('swordfis');
    expect(() => load(text)).to.throw(/monitor\.peers\[2\][^]*servers\[0\]/);
    const { groups, warnings } = load(text.replaceAll('<port>', '443').replaceAll('<arbiter>', '10.0.0.7'));
    expect(warnings).to.deep.equal([]);
    expect(groups[0]).to.deep.include({
      engine: 'service',
      engineKeys: { check: undefined },
      servers: ['10.0.0.5:443', '10.0.0.6:443'],
      virtualAddresses: [{ address: '10.0.0.100', prefix: 32, interfaceName: 'eth0' }],
    });
  });

  it('needs no arbiter for three hosts, and guesses no hosts with multicast', () => {
    expect(convert(PAIR.replace('10.0.0.6', '10.0.0.6\n10.0.0.7'))).to.not.include('<arbiter>');
    const [{ servers }] = groupsOf(PAIR.replace(/unicast_src_ip[^}]*}/, '').replace('MASTER', 'BACKUP'));
    expect(servers).to.deep.equal(['<this-host>:<port>', '<other-host>:<port>']);
  });

  it('replaces tests of a process or a port with the TCP check', () => {
    const tests = [
      '/usr/bin/timeout 2 /usr/bin/killall -0 haproxy',
      'systemctl is-active --quiet nginx',
      'pidof x >/dev/null 2>&1',
      'killall -0 httpd && exit 0 || exit 1',
      "/usr/bin/pkill -0 -f 'haproxy.cfg'",
      "/bin/sh -c 'killall -s 0 nginx'",
    ];
    for (const script of tests) expect(withScript(script), script).to.not.have.property('check');
    for (const script of ['</dev/tcp/127.0.0.1/6443', '/bin/nc -z -w 2 localhost 6443'])
      expect(withScript(script).servers, script).to.include('10.0.0.5:6443');
  });

  it('keeps any other script as a command, and checks the port too', () => {
    expect(withScript("/bin/check 'a b'").check).to.deep.equal({
      port: '<port>',
      command: ['/bin/check', 'a b'],
      interval: '2s',
      timeout: '2s',
    });
    expect(withScript('pidof a && pidof b').check.command).to.deep.equal(['/bin/bash', '-c', 'pidof a && pidof b']);
  });

  it('checks the port beside a command, and names a second command', () => {
    const scripts = ['a', 'b'].map((name) => `vrrp_script ${name} {\nscript /bin/${name}\n}\n`).join('');
    const text = scripts + PAIR.replace('    alive', 'alive\na\nb');
    expect(groupsOf(text)[0].check).to.deep.include({ port: '<port>', command: ['/bin/a'] });
    expect(convert(text)).to.include('k.conf:4: vrrp_script b is not converted');
  });

  it('says that one port does not stand for two processes', () => {
    const text = `vrrp_script dns {\nscript "pidof named"\n}\n${PAIR.replace('    alive', 'alive\ndns')}`;
    expect(convert(text)).to.include('k.conf:4: vrrp_script alive shares one TCP check');
  });

  it('makes one group of a sync group, and of the instances of one service', () => {
    const unchecked = SECOND.replace('alive', '');
    expect(groupsOf(PAIR + unchecked)).to.have.length(2);
    const [both] = groupsOf(`${PAIR}${unchecked}vrrp_sync_group both {\ngroup {\nproxy\nsecond\n}\n}\n`);
    expect(both.virtual_addresses[1]).to.deep.equal({ address: '10.0.0.101/32', interface: 'eth1' });
    expect(convert(PAIR + SECOND)).to.include('k.conf:26: second has the hosts and checks of proxy');
  });

  it('names each feature that it cannot convert, with its line', () => {
    const more =
      'notify_master /bin/promote\nuse_vmac\nnew_keyword 1\n@lb2 nopreempt\n}\nvirtual_server 10.0.0.100 80 {\n}\n';
    const text = convert(PAIR.replace('.100', '.100 label eth0:1').replace(/}\n$/, more));
    expect(text.match(/(?<=k\.conf:).*(?= is not converted)/g)).to.deep.equal([
      '4: weight',
      '10: priority',
      '20: label eth0:1',
      '25: notify_master',
      '26: use_vmac',
      '27: new_keyword',
      '28: this line',
      '30: virtual_server',
    ]);
  });

  it('refuses a truncated file, and one without a valid address', () => {
    expect(() => convert(PAIR.slice(0, -2))).to.throw(/k\.conf:\d+:\d+: error/);
    expect(() => convert(PAIR.replace('10.0.0.100', 'VIP'))).to.throw(/no vrrp_instance[^]*k\.conf:20: /);
  });

  it('is done by ts print config, which follows includes', async () => {
    writeFileSync(at('keepalived.conf'), 'include *.vrrp\ninclude missing/*\n');
    writeFileSync(at('proxy.vrrp'), PAIR);
    const result = await ts(['print', 'config', at('keepalived.conf')]);
    expect(result.stdout).to.match(/engine: service[^]*keepalived\.conf:2: no file matches[^]*proxy\.vrrp:4: weight/);
  });
});
