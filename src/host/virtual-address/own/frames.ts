// Builds and interprets the frames for an address: ARP for IPv4, neighbour discovery for IPv6.

import { arpAnnouncements, arpProbe, arpRequest, readArp } from './arp.js';
import { bytesOf, macText } from '../../../platform/endpoint/ip-bytes.js';
import { advertisement, solicitationFrom, readNeighbour, solicitation } from './neighbour.js';

/** A machine that sent a frame as the holder of an address. */
export interface Holder {
  readonly mac: string;
  /** The frame type, for messages. */
  readonly evidence: string;
}

export function announcementsOf(address: string, mac: Buffer): readonly Buffer[] {
  const ip = bytesOf(address);
  return ip.length === 4 ? arpAnnouncements(mac, ip) : [advertisement(mac, ip)];
}

/** Queries an address without claiming it. */
export function probeOf(address: string, mac: Buffer): Buffer {
  const ip = bytesOf(address);
  return ip.length === 4 ? arpProbe(mac, ip) : solicitation(mac, ip);
}

/** An address, and the gateway that must learn it. `gatewayMac` is null when it is not known. */
export interface Introduction {
  readonly address: string;
  readonly mac: Buffer;
  readonly gateway: string;
  readonly gatewayMac: Buffer | null;
}

/** A request from the virtual address to the gateway, which updates the gateway's neighbour table. */
export function introductionOf({ address, mac, gateway, gatewayMac }: Introduction): Buffer {
  const [ip, other] = [bytesOf(address), bytesOf(gateway)];
  return ip.length === 4 ? arpRequest(mac, ip, { ip: other, mac: gatewayMac }) : solicitationFrom(mac, ip, other);
}

/** Null if the frame does not identify a holder. */
export function holderIn(frame: Buffer, address: string): Holder | null {
  const ip = bytesOf(address);
  return ip.length === 4 ? arpHolder(frame, ip) : neighbourHolder(frame, ip);
}

/** A sender that uses the address as its own holds it. A probe has no sender address. */
function arpHolder(frame: Buffer, ip: Buffer): Holder | null {
  const packet = readArp(frame);
  if (packet === null || !packet.senderIp.equals(ip)) return null;
  return {
    mac: macText(packet.senderMac),
    evidence: packet.isReply ? 'an ARP reply' : 'an ARP request from that address',
  };
}

function neighbourHolder(frame: Buffer, ip: Buffer): Holder | null {
  const packet = readNeighbour(frame);
  if (packet === null) return null;
  if (packet.isAdvertisement && packet.targetIp.equals(ip)) {
    return { mac: macText(packet.sourceMac), evidence: 'a neighbour advertisement' };
  }
  return packet.sourceIp.equals(ip)
    ? { mac: macText(packet.sourceMac), evidence: 'a solicitation from that address' }
    : null;
}
