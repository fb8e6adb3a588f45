import { arpAnnouncements } from '../../../../../src/host/virtual-address/own/arp.js';
import { bytesOf } from '../../../../../src/platform/endpoint/ip-bytes.js';
import { QuorateMover } from '../../../../../src/host/virtual-address/own/quorate-mover.js';
import { holderIn } from '../../../../../src/host/virtual-address/own/frames.js';
import { listLog } from '../../../../kit/list-log.js';
import { createManualTimers } from '../../../../kit/manual-timers.js';
import { fakeLink } from './fake-link.js';

export const ADDRESS = '10.0.0.100';
/** The MAC address of a machine outside the group. */
export const FOREIGN_MAC = Buffer.from('020000000009', 'hex');

/** A mover on an in-memory interface, with functions that advance time. */
export function moverWith(
  addresses = [{ address: ADDRESS, prefix: 32, interfaceName: 'eth0' }],
  { overridesConflicts = false } = {},
) {
  const timers = createManualTimers();
  const link = fakeLink('eth0');
  const findings: string[] = [];
  const warnings: (string | null)[] = [];
  const mover = new QuorateMover({
    addresses,
    hosts: ['10.0.0.5', '10.0.0.6'],
    overridesConflicts,
    timers,
    log: listLog([]),
    onFinding: ({ kind, text }) => findings.push(`${kind}: ${text}`),
    onWarning: (text) => warnings.push(text),
    open: () => link,
  });
  /** Advances time until the promise settles. */
  const settled = async <T>(work: Promise<T>): Promise<T> => {
    let isOver = false;
    const over = work.finally(() => (isOver = true));
    for (let ms = 0; ms < 200 && !isOver; ms++) {
      for (let turn = 0; turn < 20; turn++) await Promise.resolve();
      if (!isOver) timers.advance(1);
    }
    return over;
  };
  const claim = (untilMs: number) => settled(mover.claim(untilMs, 1000));
  /** Claims the address after this frame has arrived in reply to the probe. */
  const claimAgainst = (frame: Buffer) => {
    mover.prepare();
    timers.advance(5);
    link.hear(frame);
    return claim(3900);
  };
  const release = () => settled(mover.release(1000));
  const here = () => link.addresses.filter(({ address }) => address === ADDRESS);
  const announced = () => link.frames.filter((frame) => holderIn(frame, ADDRESS) !== null).length;
  return { timers, link, findings, warnings, mover, settled, claim, claimAgainst, release, here, announced };
}

/** An announcement of the address by this machine. */
export const frameOf = (mac: Buffer, address = ADDRESS) =>
  arpAnnouncements(mac, bytesOf(address))[1] ?? Buffer.alloc(0);
