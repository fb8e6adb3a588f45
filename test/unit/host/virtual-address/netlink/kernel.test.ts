import { setImmediate as turn } from 'node:timers/promises';
import { expect } from 'chai';
import {
  addRequest,
  readAddressMessage,
  removeRequest,
  type AddressChange,
} from '../../../../../src/host/virtual-address/netlink/address-message.js';
import { createKernel, type Kernel } from '../../../../../src/host/virtual-address/netlink/kernel.js';
import {
  NETLINK,
  netlinkMessages,
  netlinkRequest,
  u32,
} from '../../../../../src/host/virtual-address/netlink/netlink.js';
import { createManualTimers } from '../../../../kit/manual-timers.js';

const COPY = { address: '10.0.0.100', prefix: 24, interfaceIndex: 7 };

const endOfDump = (sequence: number) => netlinkRequest({ type: NETLINK.done, flags: 0, sequence }, Buffer.alloc(4));

function kernelWith(canSend = true) {
  const timers = createManualTimers();
  const sent: Buffer[] = [];
  const changes: AddressChange[] = [];
  const send = (_channel: string, bytes: Buffer) => canSend && sent.push(bytes) > 0;
  const kernel: Kernel = createKernel({ timers, send, onChange: (change) => changes.push(change) });
  const sequence = () => netlinkMessages(sent.at(-1) ?? Buffer.alloc(0))[0]?.sequence ?? 0;
  const answer = (errorNumber: number, to = sequence()) =>
    kernel.receive(netlinkRequest({ type: NETLINK.error, flags: 0, sequence: to }, u32(-errorNumber)));
  return { timers, sent, kernel, sequence, answer, changes };
}

describe('a request to the kernel', () => {
  it('for an address names it with prefix, interface and both lifetimes', () => {
    const [message] = netlinkMessages(addRequest(COPY, 4, 1));
    expect(message?.type).to.equal(20);
    expect(message === undefined ? null : readAddressMessage(message)).to.deep.equal({ ...COPY, validSeconds: 4 });
    expect(message?.body.includes(Buffer.concat([u32(4), u32(4)]))).to.equal(true);
  });

  it('for an IPv6 address disables duplicate address detection, and prevents its use as a source address', () => {
    const [message] = netlinkMessages(addRequest({ ...COPY, address: 'fd00::100' }, 4, 1));
    expect(message?.body.subarray(-4)).to.deep.equal(u32(0x202));
    expect(message?.body.includes(Buffer.concat([u32(0), u32(4)]))).to.equal(true);
  });

  it('to remove an address names exactly that copy', () => {
    const [message] = netlinkMessages(removeRequest(COPY, 1));
    expect(message === undefined ? null : readAddressMessage(message)).to.deep.include(COPY);
  });

  it('fails with the kernel error', async () => {
    for (const [errorNumber, reason] of [
      [0, null],
      [1, 'this process is missing the capability CAP_NET_ADMIN: see docs/guides/virtual-address.md'],
      [22, 'EINVAL'],
    ] as const) {
      const { kernel, answer } = kernelWith();
      const adding = kernel.add(COPY, 4, 100);
      answer(errorNumber);
      const result = await adding;
      expect(result.isDone ? null : result.reason).to.equal(reason);
    }
  });

  it('to remove a missing address succeeds', async () => {
    const { kernel, answer } = kernelWith();
    const removing = kernel.remove(COPY, 100);
    answer(99);
    expect(await removing).to.deep.equal({ isDone: true, value: null });
  });

  it('fails at its timeout without a reply, and immediately if nothing can be sent', async () => {
    const { kernel, timers } = kernelWith();
    const listing = kernel.list(100);
    await turn();
    timers.advance(100);
    expect(await listing).to.deep.equal({ isDone: false, reason: 'the kernel did not respond within 100 ms' });
    expect(await kernelWith(false).kernel.list(100)).to.have.property('isDone', false);
  });

  it('uses only its own reply, not other messages of the kernel', async () => {
    const { kernel, sequence, changes } = kernelWith();
    const listing = kernel.list(100);
    await turn();
    const part = (address: string, flags: number): Buffer => {
      const bytes = addRequest({ ...COPY, address }, 4, sequence());
      bytes.writeUInt16LE(flags, 6);
      return bytes;
    };
    kernel.receive(Buffer.concat([part('10.0.0.1', 2), part('10.0.0.2', 0)]));
    kernel.receive(Buffer.concat([part('10.0.0.3', 2), endOfDump(sequence())]));
    const result = await listing;
    expect(result.isDone && result.value.map(({ address }) => address)).to.deep.equal(['10.0.0.1', '10.0.0.3']);
    expect(changes).to.deep.equal([{ ...COPY, address: '10.0.0.2', validSeconds: 4, isRemoved: false }]);
    kernel.receive(removeRequest(COPY, 0));
    expect(changes[1]).to.include({ address: COPY.address, isRemoved: true });
  });

  it('for a dump waits for the previous dump on its socket to finish, within its own timeout', async () => {
    const { kernel, sent, sequence, timers } = kernelWith();
    const end = async (own: number): Promise<void> => {
      kernel.receive(endOfDump(own));
      await turn();
    };
    const [first, second] = [kernel.list(100), kernel.neighbours(100)];
    await turn();
    const third = kernel.list(100);
    await turn();
    void kernel.add(COPY, 4, 100);
    expect(sent).to.have.length(2);
    await end(1);
    expect(await first).to.have.property('isDone', true);
    expect(sequence()).to.equal(3);
    timers.advance(60);
    await end(3);
    expect(await second).to.have.property('isDone', true);
    expect(sequence()).to.equal(4);
    timers.advance(40);
    expect(await third).to.have.property('isDone', false);
  });

  it('for a dump serves all callers that asked before it was sent, but no later ones', async () => {
    const { kernel, sent, sequence } = kernelWith();
    const early = [kernel.list(100), kernel.list(100)];
    await turn();
    const late = kernel.list(100);
    await turn();
    expect(sent).to.have.length(1);
    kernel.receive(endOfDump(1));
    for (const each of await Promise.all(early)) expect(each).to.have.property('isDone', true);
    await turn();
    expect([sent.length, sequence()]).to.deep.equal([2, 2]);
    kernel.receive(endOfDump(2));
    expect(await late).to.have.property('isDone', true);
  });

  it('resets connections over IPv4 and IPv6 sockets, and reports if one of the two fails', async () => {
    for (const [errorNumber, result] of [
      [0, { isDone: true, value: null }],
      [95, { isDone: false, reason: 'this kernel cannot reset connections (CONFIG_INET_DIAG_DESTROY)' }],
    ] as const) {
      const { kernel, sent, answer } = kernelWith();
      const resetting = kernel.resetConnections('10.0.0.100', 100);
      expect(sent.map((bytes) => bytes[16])).to.deep.equal([2, 10]);
      answer(0, 1);
      answer(errorNumber, 2);
      expect(await resetting).to.deep.equal(result);
    }
  });
});

describe('netlink messages', () => {
  it('are read only if they are complete', () => {
    const two = Buffer.concat([removeRequest(COPY, 1), removeRequest(COPY, 2)]);
    const half = two.length / 2;
    for (let length = 0; length <= two.length; length++) {
      const found = netlinkMessages(two.subarray(0, length)).length;
      expect(found).to.equal(length === two.length ? 2 : length >= half ? 1 : 0);
    }
  });
});
