import type { NetworkLink } from './network-interface.js';
import { introductionOf } from './listener.js';
import { macBytes } from '../../../platform/endpoint/ip-bytes.js';

export interface GatewayOptions {
  readonly link: NetworkLink;
  readonly address: string;
  readonly interfaceIndex: number;
  readonly mac: Buffer;
  /** Checked again just before sending: only the holder may speak for an address. */
  readonly isHeld: () => boolean;
  readonly timeoutMs: number;
}

/**
 * Addresses for documentation (RFC 5737, RFC 3849). No host has a special route to them, so the kernel answers with the
 * default route.
 */
const FAR_AWAY = { ipv4: '192.0.2.1', ipv6: '2001:db8::1' } as const;

/** Sends the default gateway a question from the virtual address: some learn only from frames to themselves. */
export async function introduceToGateway(options: GatewayOptions): Promise<void> {
  const { link, address, interfaceIndex, mac, isHeld, timeoutMs } = options;
  const farAway = address.includes(':') ? FAR_AWAY.ipv6 : FAR_AWAY.ipv4;
  const way = await link.kernel.route(farAway, interfaceIndex, timeoutMs);
  const gateway = way.isDone ? (way.value?.gateway ?? null) : null;
  if (gateway === null) return;
  const entries = await link.kernel.neighbours(timeoutMs);
  const known = entries.isDone ? entries.value.find((each) => each.address === gateway) : undefined;
  const gatewayMac = known === undefined ? null : macBytes(known.mac);
  if (isHeld()) link.sendFrame(introductionOf({ address, mac, gateway, gatewayMac }));
}
