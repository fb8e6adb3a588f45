import type { SimulateFlags } from './commands/simulate/simulate.js';
import { EXIT } from '../platform/errors.js';
import type { GiveUpOptions } from './commands/lost/lost-give-up.js';
import type { CommandName } from './command-list.js';
import type { Io } from './terminal/io.js';
import type {
  CheckOptions,
  DrainOptions,
  RollingOptions,
  RunOptions,
  FailoverOptions,
  PauseOptions,
  LogOptions,
  PrintOptions,
  ReplaceOptions,
  RequestOptions,
  ShowServerOptions,
  WatchOptions,
} from './client/options.js';
import type { LostRowsOptions } from './commands/host/lost-rows.js';

/** The input of one run of a command. */
export interface Invocation {
  readonly io: Io;
  /** The arguments on the command line, without the command and its options. */
  readonly words: readonly string[];
  readonly options: ReplaceOptions &
    FailoverOptions &
    PauseOptions &
    GiveUpOptions &
    LostRowsOptions &
    LogOptions &
    PrintOptions &
    CheckOptions &
    DrainOptions &
    RollingOptions &
    RunOptions &
    ShowServerOptions &
    WatchOptions &
    RequestOptions &
    SimulateFlags;
}

/** Runs one command and returns its exit code. Each command loads its own modules, so that `ts` starts fast. */
export function runCommand(name: CommandName, invocation: Invocation): Promise<number> {
  return RUNS[name](invocation);
}

const RUNS: Readonly<Record<CommandName, (invocation: Invocation) => Promise<number>>> = {
  'show server': async ({ io, words, options }) =>
    (await import('./commands/show/show-server.js')).showServer(io, words[0], options),
  'show group': async ({ io, options }) => (await import('./commands/show/show-group.js')).showGroup(io, options),
  'show address': async ({ io, options }) => (await import('./commands/show/show-address.js')).showAddress(io, options),
  'show lease': async ({ io, options }) => (await import('./commands/show/show-lease.js')).showLease(io, options),
  'show monitor': async ({ io, options }) => (await import('./commands/show/show-monitor.js')).showMonitor(io, options),
  watch: async ({ io, options }) => (await import('./commands/watch/watch.js')).watch(io, options),
  why: async ({ io, options }) => (await import('./commands/show/why.js')).showWhy(io, options),
  history: async ({ io, options }) => (await import('./commands/history/show-history.js')).showHistory(io, options),
  log: async ({ io, options }) => (await import('./commands/history/show-log.js')).showLog(io, options),
  'lost list': async ({ io, options }) => (await import('./commands/lost/lost-list.js')).lostList(io, options),
  'lost show': async ({ io, words, options }) =>
    options.sql === true || options.csv !== undefined
      ? (await import('./commands/host/lost-rows.js')).printLostRows(io, words[0] ?? '', options)
      : (await import('./commands/lost/lost-show.js')).lostShow(io, words[0] ?? '', options),
  'lost drop': async ({ io, words, options }) =>
    (await import('./commands/lost/lost-drop.js')).lostDrop(io, words[0] ?? '', options),
  'lost give-up': async ({ io, words, options }) =>
    (await import('./commands/lost/lost-give-up.js')).lostGiveUp(io, words[0] ?? '', options),
  'add server': async ({ io, words, options }) =>
    (await import('./commands/change/add-server.js')).addServer(io, words, options),
  'add host': async ({ io, words, options }) =>
    (await import('./commands/change/add-member.js')).addMember(io, 'host', { address: words[0] ?? '', options }),
  'add arbiter': async ({ io, words, options }) =>
    (await import('./commands/change/add-member.js')).addMember(io, 'arbiter', { address: words[0] ?? '', options }),
  'remove host': async ({ io, words, options }) =>
    (await import('./commands/change/remove-host.js')).removeHost(io, words[0] ?? '', options),
  'replace host': async ({ io, words, options }) =>
    (await import('./commands/change/replace-host.js')).replaceHost(io, words, options),
  failover: async ({ io, words, options }) =>
    (await import('./commands/change/failover.js')).failover(io, words[0], options),
  pause: async ({ io, options }) => (await import('./commands/change/pause.js')).pauseFailovers(io, options),
  resume: async ({ io, options }) => (await import('./commands/change/pause.js')).resumeFailovers(io, options),
  init: async ({ io, options }) => (await import('./commands/drain/init.js')).init(io, options),
  rebalance: async ({ io, options }) => (await import('./commands/drain/rebalance.js')).rebalance(io, options),
  drain: async ({ io, words, options }) =>
    (await import('./commands/drain/drain.js')).drain(io, words[0] ?? '', options),
  undrain: async ({ io, words, options }) =>
    (await import('./commands/drain/drain.js')).undrain(io, words[0] ?? '', options),
  rolling: async ({ io, words, options }) => (await import('./commands/drain/rolling.js')).rolling(io, words, options),
  run: async ({ io, words, options }) => (await import('./commands/run/run.js')).run(io, words, options),
  'check quorum': async ({ io, options }) => (await import('./commands/show/check-quorum.js')).checkQuorum(io, options),
  'show events': async ({ io, options }) =>
    (await import('./commands/notifications/show-events.js')).showEvents(io, options),
  'test events': async ({ io, options }) =>
    (await import('./commands/notifications/test-events.js')).testEvents(io, options),
  'check config': async ({ io, words, options }) =>
    (await import('./commands/host/check-config.js')).checkConfig(io, words[0] ?? '', options),
  'check cluster': async ({ io, options }) =>
    (await import('./commands/cluster/check-cluster.js')).checkCluster(io, options),
  'check access': async ({ io, words, options }) =>
    (await import('./commands/cluster/check-access.js')).checkAccess(io, words[0] ?? '', options),
  verify: async ({ io, options }) => (await import('./commands/host/verify.js')).verifyGroups(io, options),
  report: async ({ io, options }) => (await import('./commands/cluster/report.js')).report(io, options),
  'reset-cluster': async ({ io, options }) =>
    (await import('./commands/cluster/reset-cluster.js')).resetCluster(io, options),
  'print keepalived': async ({ io, options }) =>
    (await import('./commands/host/print-keepalived.js')).printKeepalived(io, options),
  'print haproxy': async ({ io, options }) =>
    (await import('./commands/host/print-haproxy.js')).printHaproxy(io, options),
  request: async ({ io, words, options }) => (await import('./commands/change/request.js')).request(io, words, options),
  'print config': async ({ io, words, options }) =>
    (await import('./commands/host/print-config.js')).printConfig(io, words[0] ?? '', options),
  simulate: async ({ io, options }) => (await import('./commands/simulate/simulate.js')).runSimulation(io, options),
  completion: async ({ io, words }) => {
    const { renderCompletion } = await import('./completion.js');
    io.stdout.write(renderCompletion(words[0] ?? ''));
    return EXIT.ok;
  },
};
