import { expect } from 'chai';
import type { BlockModel } from '../../../../../packages/keepalived-conf/schema/blocks.js';
import { readModel } from '../../../../../packages/keepalived-conf/model/read.js';
import { parse } from '../../../../../packages/keepalived-conf/syntax/parse.js';
import { PlanError, type AddressPlan, type FilePlan } from '../../../../../packages/keepalived-conf/plan/plan.js';
import { renderFiles } from '../../../../../packages/keepalived-conf/plan/render.js';
import { validate } from '../../../../../packages/keepalived-conf/validate/validate.js';
import { PLANS, TELEMETRY } from './plans.js';

const blocksOf = (plan: FilePlan, host: string): BlockModel[] =>
  readModel(parse({ text: renderFiles(plan).find((file) => file.host === host)?.text ?? '' }));

function instanceOf(plan: FilePlan, host: string) {
  const block = blocksOf(plan, host).find(({ kind }) => kind === 'vrrp_instance');
  return block?.kind === 'vrrp_instance' ? block.fields : expect.fail('there is no instance');
}

describe('renderFiles', () => {
  it('generates files that pass the validator', () => {
    for (const plan of PLANS) {
      for (const { host, text } of renderFiles(plan))
        expect(validate(parse({ text, file: host })), text).to.deep.equal([]);
    }
  });

  it('makes every host start as a backup that never preempts', () => {
    for (const { name } of TELEMETRY.hosts) {
      expect(instanceOf({ groups: [TELEMETRY] }, name)).to.include({ state: 'BACKUP', nopreempt: true });
    }
  });

  it('makes each host send to all others by unicast', () => {
    const { unicast_src_ip: own, unicast_peer: peers, interface: device } = instanceOf({ groups: [TELEMETRY] }, 'ts06');
    expect([own, device, peers?.map(({ address }) => address)]).to.deep.equal([
      '10.0.0.6',
      'eth1',
      ['10.0.0.5', '10.0.0.7'],
    ]);
  });

  it('gives every host its own priority, and the first one the highest', () => {
    const priorities = TELEMETRY.hosts.map(({ name }) => instanceOf({ groups: [TELEMETRY] }, name).priority);
    expect(priorities).to.deep.equal([102, 101, 100]);
  });

  it('controls the instance through a track file that defaults to 0', () => {
    const [, file, instance] = blocksOf({ groups: [TELEMETRY] }, 'ts05');
    expect(file).to.deep.equal({
      kind: 'vrrp_track_file',
      name: 'telemetry',
      fields: {
        file: '/run/quorate/telemetry.hold',
        weight: { weight: 0, isReversed: true },
        init_file: { value: 0, overwrites: false },
      },
    });
    expect(instance)
      .to.have.nested.property('fields.track_file')
      .that.deep.equals([{ name: 'telemetry', weight: null }]);
  });

  it('passes the transition and the group to the notify command', () => {
    const fields = instanceOf({ groups: [TELEMETRY], notifyCommand: '/bin/n' }, 'ts05');
    expect(
      [fields.notify_master, fields.notify_backup, fields.notify_fault, fields.notify_stop].map(
        (program) => program?.command,
      ),
    ).to.deep.equal([
      '/bin/n took-address telemetry',
      '/bin/n gave-up-address telemetry',
      '/bin/n may-not-hold-address telemetry',
      '/bin/n keepalived-stopped telemetry',
    ]);
  });

  it('uses VRRP 2 with a password, and VRRP 3 for short intervals or IPv6', () => {
    const versionOf = (changes: Partial<AddressPlan>): number | undefined =>
      instanceOf({ groups: [{ ...TELEMETRY, ...changes }] }, 'ts05').version;
    expect([versionOf({}), versionOf({ password: 'x' }), versionOf({ advertMs: 200 })]).to.deep.equal([2, 2, 3]);
    expect(instanceOf(PLANS[2] ?? { groups: [] }, 'ts05').advert_int).to.equal(0.2);
  });

  it('moves addresses of the other IP version together with the first one', () => {
    const fields = instanceOf({ groups: [{ ...TELEMETRY, addresses: ['fd00::1/128', '10.0.0.100/24'] }] }, 'ts05');
    expect(fields.virtual_ipaddress?.map(({ address }) => address)).to.deep.equal(['10.0.0.100']);
    expect(fields.virtual_ipaddress_excluded?.map(({ address }) => address)).to.deep.equal(['fd00::1']);
  });

  it('puts all groups of a host into one file', () => {
    const other = { ...TELEMETRY, group: 'other', virtualRouterId: 9, hosts: TELEMETRY.hosts.slice(1) };
    const counts = renderFiles({ groups: [TELEMETRY, other] }).map(({ host, text }) => [
      host,
      text.split('vrrp_instance ').length - 1,
    ]);
    expect(counts).to.deep.equal([
      ['ts05', 1],
      ['ts06', 2],
      ['ts07', 2],
    ]);
  });

  const withHost = (address: string, device = 'eth0') => ({
    hosts: [...TELEMETRY.hosts, { name: 'x', address, interface: device }],
  });
  const INVALID: readonly (readonly [changes: Partial<AddressPlan>, message: string])[] = [
    [{ group: 'a b' }, 'group a b has an invalid name; use only letters, digits and . _ -'],
    [{ virtualRouterId: 0 }, 'group telemetry has virtualRouterId 0; expected an integer from 1 to 255'],
    [{ virtualRouterId: 256 }, 'group telemetry has virtualRouterId 256; expected an integer from 1 to 255'],
    [{ advertMs: 15 }, 'group telemetry has advertMs 15; expected a multiple of 10 from 10 to 40950'],
    [{ trackFile: 'hold' }, "group telemetry: trackFile is 'hold'; expected an absolute path without spaces or quotes"],
    [{ hosts: TELEMETRY.hosts.slice(0, 1) }, 'group telemetry has too few hosts (1); specify at least two'],
    [withHost('10.0.0.5'), 'host x has the same name or address'],
    [withHost('ts08'), "host x has the address 'ts08'; expected an IPv4 or IPv6 address"],
    [withHost('fd00::1'), 'not in the same family as'],
    [withHost('10.0.0.9', 'eth 0'), "has the interface 'eth 0'"],
    [{ addresses: [] }, "group telemetry has no addresses; add one, such as '10.0.0.100/32'"],
    [{ addresses: ['10.0.0.100'] }, "has the address '10.0.0.100'; expected CIDR notation"],
    [{ addresses: ['10.0.0.100/33'] }, "has the address '10.0.0.100/33'"],
    [{ addresses: ['10.0.0.100/32', '10.0.0.100/24'] }, 'has the address 10.0.0.100 twice; remove the duplicate'],
    [{ addresses: ['10.0.0.5/32'] }, 'has the host address 10.0.0.5; choose an unused address'],
    [{ addresses: ['fd00::1/128'] }, 'has no virtual address in the same family as its hosts'],
    [{ password: '123456789' }, 'has an invalid password; expected 1 to 8 bytes'],
    [
      { password: 'x', advertMs: 500 },
      'has a password with advertMs 500; a password requires VRRP 2, which supports only whole seconds',
    ],
  ];
  for (const [changes, message] of INVALID) {
    it(`rejects a plan: ${message}`, () => {
      expect(() => renderFiles({ groups: [{ ...TELEMETRY, ...changes }] })).to.throw(PlanError, message);
    });
  }

  it('rejects two groups with the same router ID on a host, and a plan without groups', () => {
    expect(() => renderFiles({ groups: [TELEMETRY, { ...TELEMETRY, group: 'b' }] })).to.throw(
      PlanError,
      'has the same name or virtualRouterId as telemetry',
    );
    expect(() => renderFiles({ groups: [] })).to.throw(PlanError, 'groups is empty; specify at least one group');
    expect(() => renderFiles({ groups: [TELEMETRY], notifyCommand: '/a b' })).to.throw(
      PlanError,
      "notifyCommand is '/a b'",
    );
  });
});
