import { expect } from 'chai';
import type { GroupDocument } from '../../../src/api/group.js';
import { withValue } from '../../../src/config/cluster/changes.js';
import { pause, systemTimers as timers } from '../../../src/platform/timers.js';
import { ChangeLog } from '../../kit/lab/changes/change-log.js';
import { SECOND_GROUP, startSecondGroup, type SecondGroup } from '../../kit/lab/changes/second-group.js';
import { sharedNowMs } from '../../kit/lab/clients/client-plan.js';
import { getDocument } from '../../kit/lab/hosts/host-sockets.js';
import type { LabHost } from '../../kit/lab/hosts/lab-host.js';
import { quoratedProgram } from '../../kit/lab/hosts/monitor-program.js';
import type { Lab } from '../../kit/lab/lab.js';
import { useLab } from '../../kit/lab/use-lab.js';
import { overlapsOf } from '../../kit/lab/writes/overlaps.js';

/** After the master's monitor has started the group. They span its election and its first lease. */
const DELAYS_MS = [0, 10, 20, 30, 45, 60, 80, 120];
/** Long enough for a failover. */
const OUTAGE_MS = 2500;

describe("a new group has one master if that master's monitor dies and its host is cut off", () => {
  let lab: Lab;
  let second: SecondGroup;
  const log = new ChangeLog();
  useLab({ program: quoratedProgram() }, (opened) => (lab = opened));
  before(async () => void (second = await startSecondGroup(lab)));

  const describeOn = async (host: LabHost): Promise<GroupDocument> =>
    (await getDocument(host.socket('http'), `/api/v1/groups/${SECOND_GROUP}`)) as GroupDocument;

  const isRunningOn = async (host: LabHost): Promise<boolean> =>
    (await describeOn(host).catch(() => null))?.servers !== undefined;

  /** Adds or removes the group. Returns the refusal, if any. */
  async function change(host: LabHost, entry: SecondGroup['entry'] | undefined): Promise<string | null> {
    const { revision, configuration } = await log.read(host);
    const changed = withValue(configuration, ['groups', SECOND_GROUP], entry);
    await log.apply(host, revision, { kind: 'group', configuration: changed, force: false });
    const { outcome = '', text = '' } = log.requests.at(-1) ?? {};
    return ['stored', 'unchanged'].includes(outcome) ? null : text;
  }

  /** Leaves the servers in order, and without a monitor. Returns the master's host. */
  async function release(): Promise<LabHost> {
    const first = lab.host(1);
    await lab.waitFor('the addition', () => change(first, second.entry).catch(String));
    const whyUnhealthy = async (host: LabHost) => ((await describeOn(host)).state === 'ok' ? null : 'it is not');
    for (const host of lab.hosts) await lab.waitFor('a healthy group', () => whyUnhealthy(host).catch(String), 30_000);
    const { master } = await describeOn(first);
    await lab.waitFor('the removal', () => change(first, undefined).catch(String));
    const whyRunning = async (host: LabHost) => ((await isRunningOn(host)) ? 'it still runs' : null);
    for (const host of lab.hosts) await lab.waitFor('the end of the group', () => whyRunning(host));
    return lab.hosts.find(({ address }) => address === master) ?? first;
  }

  for (const delayMs of DELAYS_MS) {
    it(`after ${delayMs} ms`, async function () {
      this.timeout(120_000);
      const master = await release();
      const sinceMs = sharedNowMs();
      const adding = change(lab.host(1 + (master.number % lab.hosts.length)), second.entry);
      // No pause between the requests: the delay counts from the start.
      while (!(await isRunningOn(master))) expect(sharedNowMs() - sinceMs, 'ms without the group').to.be.below(30_000);
      await pause(timers, delayMs);
      // This kills the lab's first server, but not the second one or its client.
      await lab.crash(master.number);
      await pause(timers, OUTAGE_MS);
      await lab.repair();
      expect(await adding).to.equal(null);
      const writes = second.writes().filter(({ sentMs }) => sentMs >= sinceMs);
      expect(writes.map(({ outcome }) => outcome)).to.include('acknowledged');
      expect(overlapsOf(writes)).to.deep.equal([]);
    });
  }
});
