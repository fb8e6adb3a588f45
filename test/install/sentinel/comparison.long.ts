// Runs each scenario against Quorate, against Quorate during `ts pause`, and against Redis Sentinel.
//
// Sentinel has no pause, so its one run is the control for both. That is what an operator who migrates gives up: the
// same maintenance under a running Sentinel. A Sentinel that is stopped or has a long `down-after-milliseconds` protects
// nothing, and would be an easier control. Outages are reported but not compared, because a pause asks for them.

import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'chai';
import { builtPackage } from '../built-package.js';
import { InstallSite, WRITE_EVERY_MS } from '../site.js';
import { KEEP_STOCK_FILES, QUORATE, SENTINEL, WIPE, type Supervisor, type Trio } from './clusters.js';
import { SCENARIOS, type Scenario } from './scenarios.js';
import { Trial, type Outcome } from './trial.js';

const DATA_BYTES = Number(process.env['DATA_GB'] ?? 0) * 1e9;
const PACKAGE = process.env['QUORATE_DEB'];
/** Runs only the contender of this name. Without the control, it may lose no more than the tolerated writes. */
const ONLY = process.env['ONLY'];

interface Contender {
  readonly name: string;
  readonly supervisor: Supervisor;
  readonly isPaused: boolean;
}

const CONTROL: Contender = { name: 'redis-sentinel', supervisor: SENTINEL, isPaused: false };
const CONTENDERS: readonly Contender[] = [
  { name: 'Quorate', supervisor: QUORATE, isPaused: false },
  { name: 'Quorate, paused', supervisor: QUORATE, isPaused: true },
  CONTROL,
].filter(({ name }) => name === (ONLY ?? name));

/**
 * The runs acknowledge different numbers of writes, so their losses are compared. Asynchronous replication may lose the
 * last milliseconds of any run; one second of writes is far more than that, and far less than a stale copy lacks.
 */
const TOLERATED_WRITES = 1000 / WRITE_EVERY_MS;
/** Lets the monitors see the prepared state, and the writer write more than is tolerated. */
const LEAD_IN_MS = 3000;
const PAUSE_MS = 10_000;
/** Enough for several full synchronizations, one after the other. */
const RECOVERY_TIMEOUT_MS = 600_000;

const DIAGNOSIS = `set +e
command -v ts > /dev/null && { ts show server; ts history | tail -n 30; }
tail -n 60 /var/log/redis/*.log`;

/** A run that could not be measured has only its error. */
type Result = Outcome | Error;

describe('Quorate keeps every write that Redis Sentinel keeps when', function () {
  this.timeout(4 * RECOVERY_TIMEOUT_MS * CONTENDERS.length);
  const rows: (readonly string[])[] = [];
  let site: InstallSite;

  before(async () => {
    if (!(DATA_BYTES >= 0)) throw new Error('DATA_GB must be a number, such as 4');
    if (CONTENDERS.length === 0) throw new Error('ONLY must be the name of a program in the table, such as Quorate');
    const file = PACKAGE ?? (await builtPackage());
    const installed = ['redis-server', 'redis-sentinel', 'nftables'];
    const masked = ['redis-sentinel.service'];
    site = await InstallSite.open(undefined, { hosts: 3 * CONTENDERS.length, installed, masked });
    await site.deliver(file, 'quorate.deb');
    const hosts = CONTENDERS.filter((contender) => contender !== CONTROL).flatMap(hostsOf);
    // The hosts have its dependencies already, and apt-get would take much longer.
    await Promise.all(hosts.map((host) => host.run('dpkg --force-unsafe-io --install quorate.deb')));
    await Promise.all(site.hosts.map((host) => host.run(`${KEEP_STOCK_FILES}\nsystemctl restart redis-server`)));
  });

  after(() => {
    site?.close();
    const header = ['scenario', 'program', 'confirmed keys kept', 'acknowledged writes kept', 'longest outage'];
    const lines = [header, header.map(() => '---'), ...rows].map((cells) => `| ${cells.join(' | ')} |\n`);
    process.stdout.write(`\n${lines.join('')}`);
  });

  for (const scenario of SCENARIOS) {
    it(scenario.title, async () => {
      const results = new Map<Contender, Result>();
      const run = async (contender: Contender) => {
        const result = await runTrial(scenario, contender).catch((error: Error) => error);
        results.set(contender, result);
        // With real data the table is hours away.
        if (DATA_BYTES > 0) process.stdout.write(`      ${contender.name}: ${cellsOf(result).join(', ')}\n`);
      };
      // Nine copies of real data would not fit into memory, and would compete for the disk.
      if (DATA_BYTES > 0) for (const contender of CONTENDERS) await run(contender);
      else await Promise.all(CONTENDERS.map(run));
      const resultOf = (contender: Contender) => results.get(contender) ?? new Error('not run');
      rows.push(...CONTENDERS.map((each) => [scenario.title, each.name, ...cellsOf(resultOf(each))]));
      const faults = CONTENDERS.flatMap((contender) =>
        faultsOf(resultOf(contender), contender === CONTROL ? null : (results.get(CONTROL) ?? { lost: 0 })).map(
          (fault) => `${contender.name}: ${fault}`,
        ),
      );
      if (faults.length > 0) expect.fail(faults.join('\n'));
    });
  }

  function hostsOf(contender: Contender): Trio {
    const host = (place: number) => site.host(`10.0.0.${5 + 3 * CONTENDERS.indexOf(contender) + place}`);
    return [host(0), host(1), host(2)];
  }

  async function runTrial(scenario: Scenario, contender: Contender): Promise<Outcome> {
    const hosts = hostsOf(contender);
    let trial: Trial | undefined;
    try {
      trial = new Trial({ site, hosts, password: await contender.supervisor.form(hosts), dataBytes: DATA_BYTES });
      return await measure(trial, scenario, contender);
    } finally {
      await trial?.restorePower();
      await Promise.all(hosts.map((host) => host.run(WIPE)));
    }
  }
});

async function measure(trial: Trial, scenario: Scenario, { isPaused }: Contender): Promise<Outcome> {
  // No scenario turns this host off.
  const [, , desk] = trial.hosts;
  await trial.preload();
  await trial.imitateSize(scenario.size ?? {});
  const writer = await trial.startWriter();
  try {
    await scenario.prepare?.(trial);
    if (isPaused) await desk.run('ts pause --for 1h --reason maintenance');
    await sleep(LEAD_IN_MS);
    await scenario.disturb(trial);
    if (isPaused) {
      await trial.recovery(writer, scenario.pauseMs ?? PAUSE_MS);
      await desk.until('ts resume');
    }
    const master = await trial.recovery(writer, RECOVERY_TIMEOUT_MS);
    if (master === null) throw new Error(`the group has not recovered:\n${(await desk.attempt(DIAGNOSIS)).output}`);
    await writer.stop();
    const outcome = await trial.outcome(writer, master);
    if (outcome.lost > TOLERATED_WRITES) {
      const { output } = await trial.hosts[0].attempt(DIAGNOSIS).catch(() => desk.attempt(DIAGNOSIS));
      process.stderr.write(`The lost writes were acknowledged from ${outcome.lostBetween.join(' to ')}.\n${output}\n`);
    }
    return outcome;
  } finally {
    await writer.stop();
  }
}

/**
 * Quorate must keep all confirmed keys, also where Sentinel does not: in every scenario a copy of them survives, and
 * what Sentinel keeps of them may depend on a race. `control` is null for the control itself.
 */
function faultsOf(result: Result, control: Pick<Outcome, 'lost'> | Error | null): readonly string[] {
  if (result instanceof Error) return [result.message];
  if (control === null) return [];
  const faults = result.kept === result.confirmed ? [] : [`kept ${result.kept} of ${result.confirmed} confirmed keys`];
  if (control instanceof Error || result.lost <= control.lost + TOLERATED_WRITES) return faults;
  return [...faults, `lost ${result.lost} acknowledged writes, and Sentinel ${control.lost}`];
}

function cellsOf(result: Result): readonly string[] {
  if (result instanceof Error) return ['no result', '-', '-'];
  const { kept, confirmed, acknowledged, lost, outageMs } = result;
  return [`${kept} of ${confirmed}`, `${acknowledged - lost} of ${acknowledged}`, `${(outageMs / 1000).toFixed(1)} s`];
}
