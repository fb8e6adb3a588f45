import { openNetworkLink, type LinkState, type NetworkLink } from '../virtual-address/own/network-interface.js';
import { holderIn, probeOf } from '../virtual-address/own/listener.js';
import { ownInterfaces } from '../../platform/endpoint/own-address.js';
import type { Log } from '../../platform/log.js';
import { pause, type Timers } from '../../platform/timers.js';
import type { InterfaceView } from './host-view.js';

export interface InspectInterfaceOptions {
  readonly interfaceName: string;
  /** The addresses to probe on the link, if this process may do that. */
  readonly addresses: readonly string[];
  readonly timers: Timers;
  /** Only tests bring a link of their own. */
  readonly open?: (interfaceName: string) => NetworkLink;
}

const LIST_TIMEOUT_MS = 500;
/** A link answers in less than 1 ms. A busy machine may need longer, and a person has the time. */
const PROBES_AT_MS = [0, 100, 200];
const ANSWER_MS = 400;

/** Most MAC addresses that are listed for one IP address. */
const MAX_CARDS = 4;

/** Reads the state of one interface of this host, and probes the addresses on its link. Changes nothing. */
export async function inspectInterface(options: InspectInterfaceOptions): Promise<InterfaceView> {
  const { interfaceName, timers, open } = options;
  const link = open?.(interfaceName) ?? openNetworkLink({ interfaceName, timers, log: SILENT });
  try {
    const state = link.readState();
    if (state === null) return { state: 'missing', all: null, own: [], macs: null };
    const list = await link.kernel.list(LIST_TIMEOUT_MS);
    const all = list.isDone ? list.value : null;
    const own = (all ?? []).filter(({ interfaceIndex }) => interfaceIndex === state.index);
    const canAsk = state.hasCarrier && list.isDone && link.problem() === null;
    return { state: wordFor(state), all, own, macs: canAsk ? await askLink(link, state, options) : null };
  } finally {
    await link.close();
  }
}

function wordFor({ isUp, hasCarrier }: LinkState): InterfaceView['state'] {
  if (!isUp) return 'down';
  return hasCarrier ? 'up' : 'no carrier';
}

async function askLink(link: NetworkLink, { mac }: LinkState, { addresses, timers }: InspectInterfaceOptions) {
  const ours = new Set(Object.values(ownInterfaces() ?? {}).flatMap((each) => each?.map(({ mac }) => mac) ?? []));
  const macs = new Map<string, string[]>();
  const stop = link.listen((frame) => {
    for (const address of addresses) {
      const seen = holderIn(frame, address)?.mac;
      const known = macs.get(address) ?? [];
      if (seen === undefined || ours.has(seen) || known.includes(seen) || known.length >= MAX_CARDS) continue;
      macs.set(address, [...known, seen]);
    }
  });
  const frames = addresses.map((address) => probeOf(address, mac));
  const cancels = PROBES_AT_MS.map((ms) => timers.after(ms, () => frames.forEach((frame) => link.sendFrame(frame))));
  await pause(timers, ANSWER_MS);
  stop();
  for (const cancel of cancels) cancel();
  return link.problem() === null ? macs : null;
}

/** Logs nothing: the caller reports the problems of the link. */
const SILENT: Log = {
  debug: () => undefined,
  info: () => undefined,
  warn: () => undefined,
  error: () => undefined,
};
