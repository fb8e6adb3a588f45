// The address benchmark with `address_mode: keepalived`, where keepalived moves the address using the files that
// Quorate generates.

import { rmSync } from 'node:fs';
import { watchLab } from '../../../test/kit/lab/addresses/address-lab.js';
import { overlapMs } from '../../../test/kit/lab/watch/holdings.js';
import { sharedNowMs } from '../../../test/kit/lab/clients/client-plan.js';
import { openKeepalivedLab, type KeepalivedLab } from '../../../test/kit/lab/addresses/keepalived-lab.js';
import type { Lab } from '../../../test/kit/lab/lab.js';
import { documentOf } from '../../../test/kit/lab/settling.js';
import { SHORT_TIMES } from '../../../test/kit/lab/hosts/monitor-program.js';
import { runTool } from '../../../test/kit/lab/hosts/system-tool.js';
import { VIRTUAL_ADDRESS, type AddressWatch } from '../../../test/kit/lab/watch/watch.js';
import { pause, systemTimers as timers } from '../../../src/platform/timers.js';
import { ADDRESS_FAULTS, type AddressFault } from './faults.js';
import { median } from '../report.js';

/** `movedMs` and `gapMs` are null if the address did not move. */
interface VrrpRun {
  readonly title: string;
  readonly movedMs: number | null;
  readonly gapMs: number | null;
  readonly overlapMs: number;
}

const TIMEOUT_MS = 15_000;
/** Minimum duration of a fault, long enough to notice an address that wrongly returns. */
const HOLD_MS = 2000;

/** Injects the faults and prints a table. @returns the exit code: 1 if two hosts held the address at the same time */
export async function measureVrrp({ runs, only }: { runs: number; only: readonly string[] }): Promise<number> {
  const faults = ADDRESS_FAULTS.filter(({ name }) => only.length === 0 || only.includes(name));
  const site = await openKeepalivedLab(SHORT_TIMES);
  const results: VrrpRun[] = [];
  try {
    for (let run = 0; run < runs; run++) {
      for (const fault of faults) results.push(...(await tryRun(site, fault)));
    }
  } finally {
    site.lab.close();
  }
  process.stdout.write(`${tableOf(results)}\n`);
  return results.every((run) => run.overlapMs === 0) ? 0 : 1;
}

/** A failed run is reported but not counted. */
async function tryRun(site: KeepalivedLab, fault: AddressFault): Promise<readonly VrrpRun[]> {
  const { lab } = site;
  await lab.settle();
  const watch = await watchLab(lab);
  try {
    const results = await runFault(site, fault, watch);
    const times = [results.movedMs, results.gapMs, results.overlapMs].map(text);
    process.stderr.write(`${rowName(results)}: ${times[0]} ms, gap ${times[1]} ms, overlap ${times[2]} ms\n`);
    return [results];
  } catch (error) {
    process.stderr.write(`${rowName(fault)}: failed: ${String(error)}\n`);
    return [];
  } finally {
    await watch.stop();
    await lab.restore();
    for (const { number } of lab.hosts) await site.start(number);
  }
}

async function runFault(site: KeepalivedLab, fault: AddressFault, watch: AddressWatch): Promise<VrrpRun> {
  const { lab } = site;
  const old = (await lab.master()).number;
  await watch.waitForAnswers(old);
  const atMs = fault.name === 'crash' ? await crash(site, old) : await fault.inject(lab, old);
  const answer = fault.moves ? await watch.answeredElsewhere(old, atMs, TIMEOUT_MS) : null;
  if (!fault.moves) await watch.waitFor(null);
  await pause(timers, HOLD_MS);
  await lab.repair();
  await site.start(old);
  await lab.settle();
  await watch.waitFor(await masterByGroupState(lab));
  return {
    title: fault.title,
    movedMs: answer === null ? null : answer.atMs - atMs,
    gapMs: answer?.gapMs ?? null,
    overlapMs: overlapMs(watch.holdings(), sharedNowMs()),
  };
}

/** Uses the group state, because a monitor that has just restarted briefly gives clients the former master. */
async function masterByGroupState(lab: Lab): Promise<number> {
  const { master } = await documentOf(lab.host(1));
  const found = lab.hosts.find(({ address }) => address === master);
  if (found === undefined) throw new Error(`no host is the master ${master}`);
  return found.number;
}

/** Also removes the address and the track file, as a real crash would. */
async function crash(site: KeepalivedLab, host: number): Promise<number> {
  const atMs = sharedNowMs();
  await site.kill(host);
  runTool('ip', [...site.lab.network.inside(host), 'ip', 'address', 'del', `${VIRTUAL_ADDRESS}/32`, 'dev', 'eth0']);
  await site.lab.crash(host);
  rmSync(site.trackFile(host), { force: true });
  return atMs;
}

function tableOf(results: readonly VrrpRun[]): string {
  const rows = [...new Set(results.map(({ title }) => title))].map((title) => {
    const runs = results.filter((each) => each.title === title);
    const moved = medianAndMax(runs.flatMap(({ movedMs }) => movedMs ?? []));
    const gaps = medianAndMax(runs.flatMap(({ gapMs }) => gapMs ?? []));
    const two = text(Math.max(...runs.map((each) => each.overlapMs)));
    return `| ${rowName({ title })} | ${runs.length} | ${moved} | ${gaps} | ${two} |`;
  });
  const head =
    '| fault | runs | until another host responds, median (maximum), ms | outage, ms | maximum overlap, ms |';
  return [head, '| --- | --- | --- | --- | --- |', ...rows, ''].join('\n');
}

function rowName({ title }: { readonly title: string }): string {
  return `quorate, moved by keepalived: ${title}`;
}

function medianAndMax(values: readonly number[]): string {
  return values.length === 0 ? '-' : `${text(median(values))} (${text(Math.max(...values))})`;
}

function text(ms: number | null): string {
  return ms === null ? '-' : String(Math.round(ms));
}
