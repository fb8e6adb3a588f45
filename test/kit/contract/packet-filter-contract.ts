// What a monitor relies on in `bin/quorate-block`. The program and the simulator's model of it both have to pass.

import { expect } from 'chai';

export interface PacketFilter {
  /** HOST:PORT of a running server on the filter's host. */
  readonly server: string;
  /** Sends one request line, and returns the reply. */
  readonly ask: (request: string) => Promise<string>;
  /** In seconds since boot. */
  readonly uptimeAfter: (ms: number) => string;
  /** Those who are expected may be given longer to get through. */
  readonly whoReaches: (expected: readonly string[]) => Promise<readonly string[]>;
}

const [EVERYBODY, MONITOR] = [['monitor', 'other host'], ['monitor']];

/** Each step has a request, the beginning of its reply, and who reaches the server afterwards. */
const CLAUSES: Readonly<Record<string, readonly (readonly [string, string, readonly string[]])[]>> = {
  'blocks everybody but the monitor, and lists the block': [
    ['block SERVER', 'done', MONITOR],
    ['list', 'done SERVER', MONITOR],
    ['unblock SERVER', 'done', EVERYBODY],
  ],
  'drops all traffic when a lease has ended, until it is renewed or the port is disarmed': [
    ['renew SERVER NOW', 'done', []],
    ['renew SERVER LATER', 'done', EVERYBODY],
    ['renew SERVER NOW', 'done', []],
    ['disarm SERVER', 'done', EVERYBODY],
  ],
  'admits the monitor without a lease, and says so': [
    ['renew SERVER NOW', 'done', []],
    ['admit SERVER LATER', 'done expired', MONITOR],
  ],
  'disarms the ports that a new monitor does not retain': [
    ['renew SERVER NOW', 'done', []],
    ['retain SERVER', 'done', []],
    ['retain', 'done', EVERYBODY],
  ],
};

/** `open` is called in each test, after the `beforeEach` hooks of the caller. */
export function describePacketFilter(open: () => PacketFilter): void {
  for (const [title, steps] of Object.entries(CLAUSES)) {
    it(title, async () => {
      const { server, ask, uptimeAfter, whoReaches } = open();
      const fill = (text: string) =>
        text.replace('SERVER', server).replace('NOW', uptimeAfter(0)).replace('LATER', uptimeAfter(60_000));
      for (const [request, reply, reaching] of steps) {
        expect((await ask(fill(request))).slice(0, fill(reply).length), request).to.equal(fill(reply));
        expect(await whoReaches(reaching), request).to.deep.equal(reaching);
      }
    });
  }
}
