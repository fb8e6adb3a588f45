// Checks what a Redis server on this host would start with, and repairs its redis.conf. Other programs rewrite that
// file (docs/internals/adr/0056-no-copy-before-acceptance.md).

import type { ServerId, ServerReport } from '../../../../sentinel/index.js';
import type { Log } from '../../../platform/log.js';
import { openLineCoprocess, type LineCoprocess } from '../../../platform/processes/coprocess.js';
import { launcherFor } from '../../../platform/processes/launcher.js';
import { pause, type Timers } from '../../../platform/timers.js';
import { AuditPace } from '../../contract/audit-pace.js';
import { copyOf, findField } from '../connection/info.js';
import { ignoreLoss, type RedisLink } from '../connection/link.js';
import { textOf } from '../connection/reply.js';
import { settingsIn, type Settings } from '../limits/found-settings.js';
import { FENCE_REPLICAS, LAG_SECONDS } from '../limits/write-limits.js';
import { DELAY, FOR_EVER } from '../session/full-sync.js';
import { isMarked, readModuleFiles, setMark, unlistedModule } from '../session/rewrite.js';
import type { Finding } from './finding.js';

/** The monitor may not read redis.conf, so `quorate-process` does. The groups of a monitor share one. */
export interface FileInspector {
  readonly program: LineCoprocess;
  readonly pace: AuditPace;
}

/** Between any two checks of a monitor, and between two of the same server. */
const INTERVAL_MS = { monitor: 100, server: 1000, unreadable: 10_000 };
const TIMEOUT_MS = 5000;
/** A file is repaired only if it stays unchanged for this long. Otherwise a program may still be writing it. */
const SETTLE_MS = 100;

export function openFileInspector(timers: Timers): FileInspector {
  const program = openLineCoprocess({ launcher: launcherFor('quorate-process'), timers });
  return { program, pace: new AuditPace(INTERVAL_MS.monitor) };
}

export interface NextStartOptions {
  /** As `quorate-process` knows it. */
  readonly server: ServerId;
  readonly inspector: () => FileInspector;
  /** Whether the server must start fenced. Until then its file is not Quorate's to change. */
  readonly isLed: () => boolean;
  readonly timers: Timers;
  readonly log?: Pick<Log, 'info'> | undefined;
}

export class NextStart {
  /** The problems that two consecutive checks have found, and could not repair. */
  findings: readonly Finding[] = [];
  /** Whether the last check has found the fence in the file. */
  isFenced = false;
  readonly #options: NextStartOptions;
  #latest: readonly Finding[] = [];
  #process = { instance: '', file: '', dropsSavePoints: false, modules: [] as readonly string[] };
  #dueAtMs = Number.NEGATIVE_INFINITY;
  #turnAtMs: number | null = null;
  #running: Promise<void> | null = null;
  #isClosed = false;
  /** Whether the server does not rewrite its file, so that only a check saves its role. */
  #isMarked = false;
  #master: ServerId | null = null;

  constructor(options: NextStartOptions) {
    this.#options = options;
  }

  /** Call with every report. Starts a check in the background if one is due. */
  note(link: RedisLink, { instance, upstream }: ServerReport): void {
    const nowMs = this.#options.timers.nowMs();
    if (this.#isMarked && this.#running === null && this.#master !== (upstream?.master ?? null)) {
      this.#master = upstream?.master ?? null;
      [this.#dueAtMs, this.#turnAtMs] = [nowMs, this.#options.inspector().pace.reserve(nowMs, true)];
    }
    if (this.#isClosed || this.#running !== null || nowMs < this.#dueAtMs) return;
    this.#turnAtMs ??= this.#options.inspector().pace.reserve(nowMs, false);
    if (nowMs < this.#turnAtMs) return;
    this.#turnAtMs = null;
    this.#dueAtMs = nowMs + INTERVAL_MS.server;
    const keep = (found: readonly Finding[]): void => {
      this.findings = found.filter(({ problem }) => this.#latest.some((each) => each.problem === problem));
      this.#latest = found;
    };
    this.#running = this.check(link, instance)
      .then(keep, ignoreLoss)
      .then(() => void (this.#running = null));
  }

  /** A file that `quorate-process` cannot read produces no finding. */
  async check(link: RedisLink, instance: string): Promise<readonly Finding[]> {
    const { server, timers, isLed, log } = this.#options;
    const file = await this.#fileOf(link, instance);
    const reply = file === '' ? '' : await this.#ask('startup', file);
    const values = settingsIn(reply);
    this.isFenced = reply.startsWith('done') && missingFence(values).length === 0;
    const flags = reply.split(' ');
    const wouldRepeat = flags.includes('defining') || unlistedModule(this.#process.modules, reply) !== undefined;
    if (isLed() && !this.#isClosed && wouldRepeat) await setMark(link, true);
    this.#isMarked = await isMarked(link);
    if (!reply.startsWith('done')) {
      this.#dueAtMs = timers.nowMs() + INTERVAL_MS.unreadable;
      return this.#isMarked && isLed() ? [unsavedRole(file)] : [];
    }
    if (flags.includes('repeated')) return this.#deduplicate(file);
    const others = flags.includes('missing') ? [missingInclude(file)] : [];
    // The role is read after the file. A later change of role cancels the repair by a rewrite, or gets its own.
    const namesMaster = (values['replicaof'] ?? 'no,one') !== 'no,one';
    const role = !namesMaster && !this.#isMarked ? null : await readRole(link);
    const flaws = flawsOf(values, { role, isLed: isLed(), dropsSavePoints: this.#process.dropsSavePoints });
    if (flaws.length === 0) return others;
    if (!isLed()) return [unrepaired(file, flaws), ...others];
    await pause(timers, SETTLE_MS);
    if (this.#isClosed) return others;
    const lines = flaws.flatMap((flaw) => flaw.lines);
    const result = await this.#ask('append', file, `${values['version']}`, hexOf(`${lines.join('\n')}\n`));
    if (result.startsWith('failed')) return [unrepaired(file, flaws), ...others];
    if (result === 'done') log?.info({ server, file, added: lines }, 'repaired the configuration file');
    return others;
  }

  /** No repair follows, so none can undo a release. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#running;
  }

  /** After a CONFIG REWRITE by the operator, or before the server had its mark. */
  async #deduplicate(file: string): Promise<readonly Finding[]> {
    const { server, isLed, log } = this.#options;
    if (!isLed() || this.#isClosed || (await this.#ask('deduplicate', file)) !== 'done') return [repeatedLines(file)];
    log?.info({ server, file, removed: 'the lines that an included file has too' }, 'repaired the configuration file');
    return [];
  }

  async #fileOf(link: RedisLink, instance: string): Promise<string> {
    if (this.#process.instance === instance) return this.#process.file;
    const info = textOf(await link.call('INFO', 'server'));
    const file = findField(info, 'config_file');
    const dropsSavePoints = Number.parseInt(findField(info, 'redis_version') ?? '', 10) >= 7;
    const modules = await readModuleFiles(link);
    if (file !== undefined) this.#process = { instance, file: copyOf(file), dropsSavePoints, modules };
    return file ?? '';
  }

  async #ask(verb: string, file: string, ...words: readonly string[]): Promise<string> {
    const { server, inspector } = this.#options;
    const answer = await inspector().program.ask([verb, server, hexOf(file), ...words].join(' '), TIMEOUT_MS);
    return answer.isAnswered ? answer.line : `failed ${answer.reason}`;
  }
}

const NO_MASTER = 'no one';

/** As the arguments of `replicaof`; null if the server does not tell. */
async function readRole(link: RedisLink): Promise<string | null> {
  const info = textOf(await link.call('INFO', 'replication'));
  const role = findField(info, 'role');
  if (role === 'slave') return `${findField(info, 'master_host')} ${findField(info, 'master_port')}`;
  return role === 'master' ? NO_MASTER : null;
}

interface Flaw {
  /** Completes "It would". */
  readonly effect: string;
  /** What corrects it at the end of the file, where it overrides every earlier line and include. */
  readonly lines: readonly string[];
}

interface Circumstances {
  readonly role: string | null;
  readonly isLed: boolean;
  /**
   * Since Redis 7, each save line after an include replaces the others, and CONFIG REWRITE writes one for each point.
   * Earlier versions keep them all, and ignore a line with several points.
   */
  readonly dropsSavePoints: boolean;
}

/** A server that starts as a replica serves no full sync until it has its master's data, so it need not withhold any. */
function flawsOf(values: Settings, { role, isLed, dropsSavePoints }: Circumstances): readonly Flaw[] {
  const named = values['replicaof']?.replace(',', ' ') ?? NO_MASTER;
  const isOld = role !== null && named !== role;
  const startsAsMaster = (isOld ? role : named) === NO_MASTER;
  const unless = (name: string, value: string | number, byDefault = '') =>
    (values[name] ?? byDefault) === String(value) ? [] : [`${name} ${value}`];
  const withholding = [
    ...unless('repl-diskless-sync', 'yes'),
    ...unless(DELAY, FOR_EVER),
    ...unless('repl-diskless-sync-max-replicas', 0, '0'),
  ];
  const points = dropsSavePoints ? values['save']?.replaceAll(',', ' ') : undefined;
  return [
    {
      effect: `restart in an old role, as a ${named === NO_MASTER ? 'master' : `replica of ${named}`}`,
      lines: isOld ? [`replicaof ${role}`] : [],
    },
    { effect: 'restart unfenced', lines: isLed ? missingFence(values) : [] },
    { effect: 'overwrite its replicas after a restart', lines: isLed && startsAsMaster ? withholding : [] },
    { effect: 'forget save points', lines: isLed && points !== undefined ? ['save ""', `save ${points}`] : [] },
  ].filter(({ lines }) => lines.length > 0);
}

function missingFence(values: Settings): readonly string[] {
  return [
    ...(values['min-replicas-to-write'] === String(FENCE_REPLICAS) ? [] : [`min-replicas-to-write ${FENCE_REPLICAS}`]),
    ...(values['min-replicas-max-lag'] === '0' ? [`min-replicas-max-lag ${LAG_SECONDS}`] : []),
  ];
}

function unrepaired(file: string, flaws: readonly Flaw[]): Finding {
  const lines = flaws.flatMap((flaw) => flaw.lines).map((line) => `"${line}"`);
  return {
    word: 'misconfigured',
    problem: flaws.map(({ effect }) => `would ${effect}`).join(', and '),
    hint: `add ${lines.join(', ')} at the end of ${file}, and let the Redis user write to that file`,
  };
}

function missingInclude(file: string): Finding {
  return {
    word: 'misconfigured',
    problem: `would not start again: ${file} includes a file that does not exist`,
    hint: 'restore that file, or remove the include',
  };
}

function repeatedLines(file: string): Finding {
  return {
    word: 'misconfigured',
    problem: `would not start again: ${file} repeats a user or loadmodule line of an included file`,
    hint: 'remove one of the two lines. CONFIG REWRITE causes this',
  };
}

function unsavedRole(file: string): Finding {
  return {
    problem: `forgets a new role when it restarts: CONFIG REWRITE would break ${file}, and quorate-process cannot read it`,
    hint: 'run ts check config on its host',
  };
}

function hexOf(text: string): string {
  return Buffer.from(text).toString('hex');
}
