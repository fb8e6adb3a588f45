import type { HostView, InterfaceView } from '../../../../src/host/preflight/host-view.js';

/** As in capabilities(7): all of them, and none. */
export const ALL_RIGHTS = (1n << 41n) - 1n;
export const NO_RIGHTS = 0n;

/** eth0 in 10.0.0.0/24 and fd00::/64. No other machine answers there. */
export const QUIET: InterfaceView = interfaceWith({});

/** The same interface with some changes. */
export function interfaceWith(change: Partial<InterfaceView>): InterfaceView {
  const own = [
    { address: '10.0.0.5', prefix: 24, interfaceIndex: 2, validSeconds: null },
    { address: 'fd00::5', prefix: 64, interfaceIndex: 2, validSeconds: null },
  ];
  return { state: 'up', all: own, own, macs: new Map(), ...change };
}

/** A host at 10.0.0.5 without any problem for a virtual address. */
export function fakeHost(change: Partial<HostView> = {}): HostView {
  return {
    isOwnAddress: (host) => host === '10.0.0.5',
    interfaceNames: () => ['eth0', 'eth1'],
    inspectInterface: () => Promise.resolve(QUIET),
    runningMonitor: () => Promise.resolve(null),
    offers: () => false,
    findProcess: () => Promise.resolve(null),
    serverProcess: () => Promise.resolve(null),
    adviseOn: () => Promise.resolve([]),
    capabilities: () => Promise.resolve(ALL_RIGHTS),
    whyNotRun: () => null,
    isDirectory: () => true,
    keepalived: () => '/usr/sbin/keepalived',
    ...change,
  };
}
