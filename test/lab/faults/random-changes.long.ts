import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import type { GroupDocument } from '../../../src/api/group.js';
import { pause, systemTimers as timers, within } from '../../../src/platform/timers.js';
import { median } from '../../../tools/bench/report.js';
import { randomOf, type Random } from '../../../tools/random.js';
import { SOAK_FAULTS } from '../../../tools/soak/faults.js';
import { runRound } from '../../../tools/soak/round.js';
import { ChangeLog, configurationDigest } from '../../kit/lab/changes/change-log.js';
import { drawChange } from '../../kit/lab/changes/random-change.js';
import { SECOND_GROUP, startSecondGroup, type SecondGroup } from '../../kit/lab/changes/second-group.js';
import { sharedNowMs } from '../../kit/lab/clients/client-plan.js';
import { getDocument } from '../../kit/lab/hosts/host-sockets.js';
import type { LabHost } from '../../kit/lab/hosts/lab-host.js';
import { quoratedProgram } from '../../kit/lab/hosts/monitor-program.js';
import type { Lab } from '../../kit/lab/lab.js';
import { useLab } from '../../kit/lab/use-lab.js';
import { overlapsOf, type Overlap } from '../../kit/lab/writes/overlaps.js';
import { reportText, violationsOf } from '../../kit/lab/writes/set-report.js';

/** The number of changes to store. Refused ones do not count. */
const CHANGES = Number(process.env['CHANGES'] ?? 500);
/** Determines what is drawn. Which changes are stored also depends on the machine's timing. */
const SEED = Number(process.env['SEED'] ?? 1);
/** The next change does not wait longer than this for the response to the previous one. */
const PATIENCE_MS = 400;
const MAX_PAUSE_MS = 50;
const CONVERGE_TIMEOUT_MS = 60_000;

/** A flood would take the processors from the lab itself. */
const FAULTS = SOAK_FAULTS.filter(({ name }) => name !== 'request flood');

describe(`a cluster under ${CHANGES} random changes and random faults, with seed ${SEED},`, () => {
  let lab: Lab;
  let second: SecondGroup;
  const log = new ChangeLog();
  let isOver = false;
  useLab({ program: quoratedProgram({ replica_timeout: '3s' }) }, (opened) => (lab = opened));

  async function change(random: Random): Promise<void> {
    const host = lab.host(1 + random.roll(lab.hosts.length));
    const current = await log.read(host).catch(() => null);
    if (current !== null) await log.apply(host, current.revision, drawChange(random, current, second.entry));
  }

  /** Each change has its own seed, so that a slow response does not alter what the others draw. */
  async function operate(random: Random): Promise<void> {
    const all: Promise<unknown>[] = [];
    while (!isOver && log.count('stored') < CHANGES) {
      const concurrent = random.roll(8) === 0 ? 2 : 1;
      const work = Promise.all(Array.from({ length: concurrent }, () => change(randomOf(random.roll(2 ** 31)))));
      all.push(work);
      await within({ timers, timeoutMs: PATIENCE_MS, work, onTimeout: () => [] });
      await pause(timers, random.roll(MAX_PAUSE_MS));
    }
    await Promise.all(all);
  }

  /** @returns the number of rounds, and why the last one did not recover */
  async function injectFaults(): Promise<{ rounds: number; failure: string | null }> {
    const round = { lab, random: randomOf(SEED), beganMs: timers.nowMs(), faults: FAULTS, say };
    for (let rounds = 1; ; rounds++) {
      const failure = await runRound(round).catch(String);
      await second.restart();
      isOver = failure !== null || log.count('stored') >= CHANGES;
      if (isOver) return { rounds, failure };
    }
  }

  /** What a host has stored, and what its groups run with. */
  async function stateOf(host: LabHost): Promise<string> {
    const document = await log.read(host);
    const groups = document.configuration.groups.map(async ({ name }) => {
      const group = (await getDocument(host.socket('http'), `/api/v1/groups/${name}`)) as GroupDocument;
      const reasons = [...group.servers.map(({ status }) => status), ...group.notes].map(({ text }) => text);
      const state = group.state === 'ok' ? group.state : `${group.state} (${reasons.join('; ')})`;
      const fields = JSON.stringify(await host.ask('resp', 'SENTINEL', 'MASTER', name));
      const settings = fields.match(/(down-after-milliseconds|quorum|parallel-syncs)\W+\d+/g) ?? [];
      return `${name} is ${state} on ${group.master} with ${settings.map((each) => each.replace(/"./, ' ').replace('"', '')).join(', ')}`;
    });
    const applied = document.hosts.map(({ revision }) => revision);
    if (applied.some((revision) => revision !== document.revision)) throw new Error(`hosts run ${applied.join()}`);
    return [
      `revision ${document.revision}, digest ${configurationDigest(document)}`,
      ...(await Promise.all(groups)),
    ].join('; ');
  }

  async function converge(): Promise<readonly string[]> {
    let states: readonly string[] = [];
    const missing = async (): Promise<string | null> => {
      await second.restart();
      states = await Promise.all(lab.hosts.map(stateOf));
      return new Set(states).size === 1 && !/ is (?!ok )/.test(states.join()) ? null : `\n${states.join('\n')}`;
    };
    await lab.waitFor('the same, healthy groups on all hosts', () => missing().catch(String), CONVERGE_TIMEOUT_MS);
    return states;
  }

  it('never has two masters, and ends with the same configuration on all hosts', async function () {
    this.timeout(120_000 + CHANGES * 3000);
    second = await startSecondGroup(lab);
    for (const { number } of lab.hosts) await lab.startClient(`beside-${number}`, { on: number, to: number });
    await lab.startClient('following', { on: lab.clientHost });
    await lab.waitForAcknowledged('following');
    for (const host of lab.hosts)
      await lab.waitFor('revision 1', () =>
        stateOf(host).then((state) => (state.startsWith('revision 1,') ? null : state), String),
      );

    const [{ rounds, failure }] = await Promise.all([injectFaults(), operate(randomOf(SEED + 1))]);
    say(
      `${rounds} rounds of faults; ${log.requests.length} changes: ${tally(log.requests.map(({ outcome }) => outcome))}`,
    );
    say(`stored: ${tally(log.requests.flatMap(({ kind, outcome }) => (outcome === 'stored' ? kind : [])))}`);
    const times = log.requests.flatMap(({ outcome, tookMs }) => (outcome === 'stored' ? Math.round(tookMs) : []));
    say(`a stored change took ${median(times)} ms in the median, and at most ${Math.max(...times)} ms`);
    expect(failure).to.equal(null);

    (await converge()).forEach((state, index) => say(`host ${index + 1}: ${state}`));
    const report = await lab.report();
    reportText(report).split('\n').slice(0, 4).forEach(say);
    const writes = second.writes().filter(({ outcome }) => outcome === 'acknowledged');
    const overlaps = overlapsOf(writes);
    say(
      `${SECOND_GROUP}: acknowledged by ${tally(writes.map(({ server }) => server))}; ${overlaps.length} periods with two`,
    );
    expect(log.violations((await log.read(lab.host(1))).revision)).to.deep.equal([]);
    expect(violationsOf(report), reportText(report)).to.deep.equal([]);
    expect(overlaps, overlaps[0] && logsAround(lab, overlaps[0])).to.deep.equal([]);
    expect([report.acknowledged, writes.length]).not.to.include(0);
  });
});

/** What the monitors logged about the second group. The lab shows only the end of each log, which is minutes later. */
function logsAround({ hosts }: Lab, { fromMs, toMs }: Overlap): string {
  const timeAt = (ms: number): string => new Date(Date.now() - sharedNowMs() + ms).toISOString();
  const [first, last] = [timeAt(fromMs - 30_000), timeAt(toMs + 2000)];
  const lines = hosts
    .flatMap(({ dir }) => readFileSync(join(dir, 'quorated.log'), 'utf8').split('\n'))
    .filter((line) => line.includes(`"group":"${SECOND_GROUP}`) || /"server":"[\d.]+:6380"/.test(line))
    .map((line) => line.slice(line.indexOf('"time":"') + '"time":"'.length))
    .filter((line) => line >= first && line <= last);
  return [`two masters from ${timeAt(fromMs)} to ${timeAt(toMs)}`, ...lines.toSorted()].join('\n');
}

function tally(words: readonly string[]): string {
  const distinct = [...new Set(words)].toSorted();
  return distinct.map((word) => `${word} ${words.filter((each) => each === word).length}`).join(', ');
}

function say(text: string): void {
  process.stdout.write(`      ${text}\n`);
}
