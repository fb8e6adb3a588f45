import { expect } from 'chai';
import { pause, systemTimers as timers } from '../../../src/platform/timers.js';
import { between } from '../../kit/lab/hosts/cut.js';
import type { LabHost } from '../../kit/lab/hosts/lab-host.js';
import { quoratedProgram } from '../../kit/lab/hosts/monitor-program.js';
import { runTool } from '../../kit/lab/hosts/system-tool.js';
import { tsOn } from '../../kit/lab/hosts/ts-command.js';
import type { Lab } from '../../kit/lab/lab.js';
import { useLab } from '../../kit/lab/use-lab.js';
import { waitFor } from '../../kit/wait-for.js';

/** As `docker run -p 6379:6390` does, these rules change the port before the packet filter sees it. */
const forwarding = (address: string) => `table ip forwarding {
  chain prerouting { type nat hook prerouting priority -100; ip daddr ${address} tcp dport 6379 dnat to :6390; }
  chain output { type nat hook output priority -100; ip daddr ${address} tcp dport 6379 dnat to :6390; }
}
`;
/** Longer than a lease. */
const OBSERVE_MS = 8000;

describe('a master behind a forwarded port', () => {
  let lab: Lab;
  // Redis itself would never refuse the writes.
  useLab({ program: quoratedProgram({ min_healthy_replicas: 0 }) }, (opened) => (lab = opened));

  const write = (host: LabHost) => host.ask('redis', 'SET', 'key', '1').catch(String);
  const writers = async () => {
    const replies = await Promise.all(lab.hosts.map(write));
    return lab.hosts.filter((_, index) => replies[index] === 'OK').map(({ number }) => number);
  };

  const forward = async (host: LabHost) => {
    await host.ask('redis', 'CONFIG', 'SET', 'port', '6390');
    runTool('ip', [...host.inside.slice(1), 'nft', '-f', '-'], forwarding(host.address));
  };

  it('is fenced and replaced, and stays fenced when its monitor dies and its host is cut off', async () => {
    const old = await lab.master();
    old.monitor.kill('SIGKILL');
    await old.monitor.ended();
    await forward(old);
    await old.monitor.restart();
    const isReplaced = async () => (await writers()).some((number) => number !== old.number);
    await waitFor('another master', isReplaced, 60_000);
    const table = async () => (await tsOn(old, 'show', 'server')).stdout;
    await waitFor('the status and its note', async () => /not promotable.*is forwarded to/s.test(await table()));
    expect((await tsOn(old, 'status')).stdout).to.match(/Unknown for .*never two masters/);

    for (const host of lab.hosts)
      await waitFor('its exclusion on every host', async () =>
        (await tsOn(host, 'why')).stdout
          .split('\n')
          .some((line) => line.startsWith(old.address) && line.includes('its promotion would fail')),
      );

    old.monitor.kill('SIGKILL');
    const others = lab.hosts.filter((host) => host !== old).map(({ number }) => number);
    lab.cut(between([old.number], others));
    for (const endMs = timers.nowMs() + OBSERVE_MS; timers.nowMs() < endMs; await pause(timers, 200))
      expect(await writers())
        .to.have.length(1)
        .and.not.include(old.number);
  });
});
