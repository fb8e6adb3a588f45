import { writeFileSync } from 'node:fs';
import { expect } from 'chai';
import { createKernel, type Kernel } from '../../../src/host/virtual-address/netlink/kernel.js';
import { announcementsOf, holderIn, introductionOf, probeOf } from '../../../src/host/virtual-address/own/frames.js';
import { WireProgram, type WireProgram as Program } from '../../../src/host/virtual-address/netlink/wire-program.js';
import { launcherFor } from '../../../src/platform/processes/launcher.js';
import { systemTimers as timers } from '../../../src/platform/timers.js';
import { listLog } from '../../kit/list-log.js';
import { Wire } from '../../kit/lab/namespace.js';
import { waitFor } from '../../kit/wait-for.js';
import { useTempDirectory } from '../../kit/temp-directory.js';

const TIMEOUT_MS = 5000;
const MAC = Buffer.from('020000000005', 'hex');
const REFUSED = 'root has not allowed it: list it in quorate.yaml, and run systemctl reload quorated';

describe('quorate-wire with an allowlist', function () {
  let wire: Wire;
  const at = useTempDirectory();
  let heard: Buffer[];
  let near: Program;
  let far: Program;
  let kernel: Kernel;
  let interfaceIndex: number;

  beforeEach(async () => {
    wire = new Wire();
    await wire.open();
    const allowed = at('allowed');
    writeFileSync(allowed, 'address wire 10.99.0.100/32\naddress wire fd99::100/128\naddress eth9 10.99.0.200/32\n');
    heard = [];
    near = open(wire.near, [allowed]);
    far = open(wire.far, []);
    kernel = createKernel({ timers, send: (channel, bytes) => near.send(channel, bytes), onChange: () => undefined });
    interfaceIndex = Number(await wire.run(wire.near, ['cat', '/sys/class/net/wire/ifindex']));
  });

  afterEach(async () => {
    await Promise.all([near.close(), far.close()]);
    await wire.close();
  });

  function open(host: string, words: readonly string[]): Program {
    const launcher = launcherFor('quorate-wire');
    const command = ['ip', 'netns', 'exec', host, ...launcher.command, ...words] as const;
    const onMessage = ({ channel, bytes }: { channel: string; bytes: Buffer }): void => {
      if (channel === 'F') heard.push(bytes);
      else kernel.receive(bytes);
    };
    return new WireProgram({
      interfaceName: 'wire',
      timers,
      log: listLog([]),
      onMessage,
      launcher: { ...launcher, command },
    });
  }

  async function add(address: string, prefix: number, index = interfaceIndex): Promise<string | null> {
    const result = await kernel.add({ address, prefix, interfaceIndex: index }, 60, TIMEOUT_MS);
    return result.isDone ? null : result.reason;
  }

  it('adds and removes these addresses on their interface', async () => {
    for (const [address, prefix] of [
      ['10.99.0.100', 32],
      ['fd99::100', 128],
    ] as const) {
      expect(await add(address, prefix)).to.equal(null);
      expect(await wire.run(wire.near, ['ip', 'address'])).to.include(`${address}/${prefix}`);
      expect((await kernel.close(address, TIMEOUT_MS)).isDone).to.equal(true);
      expect((await kernel.resetConnections(address, TIMEOUT_MS)).isDone).to.equal(true);
      expect((await kernel.remove({ address, prefix, interfaceIndex }, TIMEOUT_MS)).isDone).to.equal(true);
    }
    expect(await add('10.99.0.100', 8)).to.equal(REFUSED);
    expect(await add('10.99.0.100', 32, 1)).to.equal(REFUSED);
  });

  it('does not change other addresses, but lists them', async () => {
    expect(await add('10.99.0.200', 32)).to.equal(REFUSED);
    expect(await add('10.99.0.2', 32)).to.equal(REFUSED);
    const own = { address: '10.99.0.1', prefix: 24, interfaceIndex };
    expect(await kernel.remove(own, TIMEOUT_MS)).to.deep.equal({ isDone: false, reason: REFUSED });
    expect(await kernel.close('10.99.0.1', TIMEOUT_MS)).to.deep.equal({ isDone: false, reason: REFUSED });
    const list = await kernel.list(TIMEOUT_MS);
    expect(list.isDone && list.value.map(({ address }) => address)).to.include.members(['10.99.0.1', 'fd99::1']);
  });

  it('resets no connections of other addresses', async () => {
    const listen = ['redis-server', '--bind', '10.99.0.1', '--port', '6379', '--protected-mode', 'no', '--save', ''];
    wire.start(wire.near, [...listen, '--dir', at()]);
    const ping = ['redis-cli', '-h', '10.99.0.1', 'PING'];
    await waitFor('the server', async () => (await wire.start(wire.far, ping).ended).output.trim() === 'PONG');
    const pops = wire.start(wire.far, ['redis-cli', '-h', '10.99.0.1', 'BLPOP', 'list', '0']);
    const push = ['redis-cli', '-h', '10.99.0.1', 'RPUSH', 'list', 'x'];
    await waitFor('a client that waits', async () =>
      (await wire.run(wire.near, ['redis-cli', '-h', '10.99.0.1', 'CLIENT', 'LIST'])).includes('cmd=blpop'),
    );
    expect((await kernel.resetConnections('10.99.0.1', TIMEOUT_MS)).isDone).to.equal(true);
    await wire.run(wire.near, push);
    expect((await pops.ended).output).to.include('x');
  });

  it('sends announcements only for these addresses, and only anonymous probes for others', async () => {
    const gateway = { mac: MAC, gateway: '10.99.0.2', gatewayMac: null };
    const forbidden = [
      ...announcementsOf('10.99.0.200', MAC),
      ...announcementsOf('fd99::200', MAC),
      introductionOf({ ...gateway, address: '10.99.0.1' }),
      Buffer.concat([Buffer.alloc(12, 0xff), Buffer.from([8, 0]), Buffer.alloc(60)]),
    ];
    const allowed = [
      ...announcementsOf('fd99::100', MAC),
      introductionOf({ ...gateway, address: '10.99.0.100' }),
      probeOf('10.99.0.200', MAC),
      probeOf('fd99::200', MAC),
      ...announcementsOf('10.99.0.100', MAC),
    ];
    await waitFor('both ends to listen', async () => {
      near.send('F', probeOf('10.99.0.77', MAC));
      return heard.length > 0;
    });
    for (const frame of [...forbidden, ...allowed]) near.send('F', frame);
    await waitFor('the last frame', () => heard.some((frame) => frame.equals(allowed.at(-1) ?? MAC)));
    for (const frame of allowed) expect(heard.some((each) => each.equals(frame))).to.equal(true);
    for (const address of ['10.99.0.200', 'fd99::200', '10.99.0.1']) {
      expect(heard.filter((frame) => holderIn(frame, address)?.mac === '02:00:00:00:00:05')).to.deep.equal([]);
    }
  });
});
