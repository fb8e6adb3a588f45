// An address that the network must route to this host, and that this host must also have. Hooks run without privileges,
// so they do only the first half.

import type { VirtualAddressResult } from '../../../sentinel/index.js';
import type { VirtualAddressMover, VirtualAddressReport } from './mover.js';

/** The halves work side by side, so that a slow hook delays neither a renewal nor the removal from this host. */
export function routedMover(local: VirtualAddressMover, route: VirtualAddressMover): VirtualAddressMover {
  const both = <T>(act: (half: VirtualAddressMover) => Promise<T>) => Promise.all([act(local), act(route)]);
  return {
    start: async () => void (await both((half) => half.start())),
    prepare: () => [local, route].forEach((half) => half.prepare()),
    claim: async (untilMs, timeoutMs) => firstFailure(await both((half) => half.claim(untilMs, timeoutMs))),
    release: async (timeoutMs) => firstFailure(await both((half) => half.release(timeoutMs))),
    report: async () => {
      const [here, routed] = await both((half) => half.report());
      return here.map((own, index) => combine(own, routed[index]));
    },
    close: async () => void (await both((half) => half.close())),
  };
}

function firstFailure([local, route]: readonly [VirtualAddressResult, VirtualAddressResult]): VirtualAddressResult {
  return local.isDone ? route : local;
}

function combine(local: VirtualAddressReport, route: VirtualAddressReport | undefined): VirtualAddressReport {
  return {
    ...local,
    isHere: local.isHere && route?.isHere === true,
    heldForMs: local.heldForMs === null ? null : (route?.heldForMs ?? null),
    problem: local.problem ?? route?.problem ?? null,
  };
}
