// Monitor configurations and assertions for lab tests with a virtual address.

import { expect } from 'chai';
import type { VirtualAddressesDocument } from '../../../../src/api/virtual-addresses.js';
import { getDocument } from '../hosts/host-sockets.js';
import type { LabHost } from '../hosts/lab-host.js';
import { overlapsOf } from '../watch/holdings.js';
import { sharedNowMs } from '../clients/client-plan.js';
import { wrongFrames } from '../watch/frames.js';
import type { Lab } from '../lab.js';
import { LAB_GROUP, quoratedProgram, type GroupSettings, type MonitorProgram } from '../hosts/monitor-program.js';
import { AddressWatch, VIRTUAL_ADDRESS, VIRTUAL_ADDRESS_6 } from '../watch/watch.js';
import { useLab } from '../use-lab.js';

/** Monitors that move an address, and servers that listen on it. */
export function addressProgram(settings: GroupSettings = {}): MonitorProgram {
  const program = quoratedProgram({
    virtual_addresses: [{ address: `${VIRTUAL_ADDRESS}/32`, interface: 'eth0' }],
    ...settings,
  });
  return { ...program, redisLines: ['bind * -::*', ...program.redisLines] };
}

export const BOTH_ADDRESSES: readonly string[] = [VIRTUAL_ADDRESS, VIRTUAL_ADDRESS_6];

/** Like `addressProgram`, with an IPv4 and an IPv6 address. */
export function bothFamiliesProgram(settings: GroupSettings = {}): MonitorProgram {
  const wanted = [`${VIRTUAL_ADDRESS}/32`, `${VIRTUAL_ADDRESS_6}/128`];
  return addressProgram({
    virtual_addresses: wanted.map((address) => ({ address, interface: 'eth0' })),
    ...settings,
  });
}

/** Like `useLab`, with a new watch for each test. A test begins when the master's host holds the addresses. */
export function useAddressLab(
  program: MonitorProgram,
  addresses: readonly string[],
  take: (lab: Lab, watch: AddressWatch, master: number) => void,
): void {
  let lab: Lab;
  let watch: AddressWatch | undefined;
  afterEach(() => watch?.stop());
  useLab({ program }, (opened) => (lab = opened));
  beforeEach(async () => {
    watch = await watchLab(lab, addresses);
    take(lab, watch, await masterWithAddress(lab, watch));
  });
}

export function watchLab(lab: Lab, addresses: readonly string[] = [VIRTUAL_ADDRESS]): Promise<AddressWatch> {
  const hosts = lab.hosts.map(({ number }) => number);
  const { network, clientHost } = lab;
  return AddressWatch.start({ network, dir: lab.host(1).dir, hosts, clientHost, addresses });
}

/** Waits until only the master's host holds the address. A monitor may learn of a new master late. */
export async function masterWithAddress(lab: Lab, watch: AddressWatch): Promise<number> {
  let master = 0;
  await lab.waitFor('the master to have the address', async () => {
    master = (await lab.master()).number;
    const holders = watch.addresses.map((address) => watch.holders(address).join());
    const isThere = holders.every((each) => each === String(master));
    return isThere ? null : `host ${master} is the master, [${holders.join('; ')}] have it`;
  });
  await watch.waitForAnswers(master);
  return master;
}

/** The virtual addresses as the monitor of a host reports them. */
export async function addressesOf(host: LabHost): Promise<VirtualAddressesDocument> {
  return (await getDocument(host.socket('http'), `/api/v1/groups/${LAB_GROUP}/addresses`)) as VirtualAddressesDocument;
}

/** Fails if two hosts held the same address, or if a host announced one that it did not hold. */
export function expectOneHolder(watch: AddressWatch): void {
  const holdings = watch.holdings();
  expect(overlapsOf(holdings)).to.deep.equal([]);
  expect(wrongFrames(watch.frames(), holdings)).to.deep.equal([]);
}

/** A restarted monitor must get its lease within a tenth of this, even on a busy machine. */
const LONG_LEASE_MS = 60_000;
export const LONG_LEASE: GroupSettings = { down_after: `${LONG_LEASE_MS}ms`, lease: `${LONG_LEASE_MS}ms` };

/**
 * Kills and restarts the monitor on the host that holds the address. Fails if the address ever disappears, including
 * when the first process's claim expires.
 */
export async function expectToOutliveMonitor(
  lab: Lab,
  watch: AddressWatch,
  host: number,
  signal: NodeJS.Signals = 'SIGKILL',
): Promise<void> {
  const before = watch.holdings().length;
  const { monitor } = lab.host(host);
  monitor.kill(signal);
  const untilMs = sharedNowMs() + LONG_LEASE_MS;
  await monitor.ended();
  await monitor.restart();
  await lab.settle();
  const missing = (): string | null => (sharedNowMs() < untilMs ? 'not yet' : null);
  await lab.waitFor('the previous claim to expire', missing, 2 * LONG_LEASE_MS);
  expect(watch.holders()).to.deep.equal([host]);
  expect(watch.holdings(), monitor.logTail()).to.have.length(before);
}

/**
 * Switches over from a host, retrying while the request is refused.
 * @returns the time of the accepted request, on the shared clock
 */
export async function switchOverFrom(lab: Lab, from: number): Promise<number> {
  let askedMs = 0;
  await lab.waitFor('a switchover', async () => {
    askedMs = sharedNowMs();
    try {
      await lab.host(from).ask('resp', 'SENTINEL', 'FAILOVER', LAB_GROUP);
      return null;
    } catch (error) {
      return String(error);
    }
  });
  return askedMs;
}
