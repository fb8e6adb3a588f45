import { expect } from 'chai';
import { addressProgram, watchLab } from '../../kit/lab/addresses/address-lab.js';
import { between } from '../../kit/lab/hosts/cut.js';
import type { Lab } from '../../kit/lab/lab.js';
import { openLab } from '../../kit/lab/open-lab.js';
import { tsOn } from '../../kit/lab/hosts/ts-command.js';
import { overlapsOf } from '../../kit/lab/watch/holdings.js';
import type { AddressWatch } from '../../kit/lab/watch/watch.js';
import { VIRTUAL_ADDRESS } from '../../kit/lab/watch/watch.js';
import { waitFor } from '../../kit/wait-for.js';

describe('a reader address', () => {
  let lab: Lab;
  let watch: AddressWatch;
  before(async () => {
    const reader_addresses = [{ address: `${VIRTUAL_ADDRESS}/32`, interface: 'eth0' }];
    lab = await openLab({ program: addressProgram({ virtual_addresses: [], reader_addresses }) });
    await lab.settle();
    watch = await watchLab(lab);
  });
  after(async () => {
    await watch?.stop();
    lab?.close();
  });

  async function holderAmong(hosts: readonly number[]): Promise<number> {
    const holder = (): number => Number(watch.holders(VIRTUAL_ADDRESS).join());
    await waitFor(`the address on one of ${hosts.join()}`, () => hosts.includes(holder()));
    await watch.waitForAnswers(holder());
    return holder();
  }

  it('leaves a partitioned replica, does not return to it, and falls back to the master', async () => {
    const master = await lab.master();
    const replicas = [1, 2, 3].filter((number) => number !== master.number);
    const first = await holderAmong(replicas);
    const before = overlapsOf(watch.holdings());
    lab.network.cut(between([first], [1, 2, 3]));
    const second = await holderAmong(replicas.filter((number) => number !== first));
    expect(overlapsOf(watch.holdings())).to.deep.equal(before);
    await lab.restore();
    await lab.settle();
    await holderAmong([second]);

    const neverRead = (hosts: readonly number[]) => {
      const addresses = hosts.map((number) => lab.host(number).address).join();
      return tsOn(master, 'config', 'set', 'never_read', `[${addresses}]`);
    };
    expect(await neverRead([second])).to.include({ code: 0 });
    await holderAmong([first]);
    await neverRead(replicas);
    await holderAmong([master.number]);
  });
});
