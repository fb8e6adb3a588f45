// Runs a watched group: probes its servers and exchanges observations. It acts unasked only for `auto_restart`.

import {
  createWatch,
  leaveWatch,
  stepWatch,
  deadline,
  watchSnapshot,
  type GroupSnapshot,
  type Input,
  type Preview,
  type ServerId,
  type WatchEffect,
} from '../../../sentinel/index.js';
import type { WatchedEngine, WatchedServer } from '../../engines/contract/engine.js';
import { createRunCommand } from '../../platform/processes/run-command.js';
import type { Cancel } from '../../platform/timers.js';
import { AutoRestart, type AutoRestartOptions } from './auto-restart.js';
import type { Group, GroupOptions } from './group.js';

/** The options common to led and watched groups. */
export type GroupContext = Pick<
  GroupOptions,
  'config' | 'host' | 'unixOffsetMs' | 'timers' | 'send' | 'link' | 'emitEvent' | 'answer'
>;

export interface WatchedGroupOptions extends GroupContext, Pick<AutoRestartOptions, 'snapshotOf'> {
  readonly autoRestart: AutoRestartOptions['settings'] | undefined;
  readonly engine: WatchedEngine;
}

export function watchGroup(options: WatchedGroupOptions): Group {
  return new WatchedGroup(options);
}

class WatchedGroup implements Group {
  readonly steering;
  readonly #options: WatchedGroupOptions;
  readonly #watch;
  readonly #servers: ReadonlyMap<ServerId, WatchedServer>;
  readonly #probeMs = new Map<ServerId, number | null>();
  readonly #autoRestart: AutoRestart | null;
  #isClosed = false;
  #cancelStep: Cancel = () => undefined;

  constructor(options: WatchedGroupOptions) {
    this.#options = options;
    this.steering = options.engine.steering;
    const { config, engine, host, timers, unixOffsetMs } = options;
    this.#watch = createWatch({ ...config, unixOffsetMs: unixOffsetMs() }, timers.nowMs(), host.liveness);
    this.#servers = new Map(config.servers.map((server) => [server, engine.attach(server)]));
    for (const [server, attached] of this.#servers) {
      attached.onConnectionLost(() => this.feed({ kind: 'connectionLost', server }));
    }
    this.#step(null);
    this.#autoRestart = this.#startAutoRestart();
  }

  feed(input: Input): void {
    if (!this.#isClosed) this.#step(input);
  }

  clientMaster(): ServerId | null {
    return this.#watch.master?.server ?? null;
  }

  snapshot(): GroupSnapshot {
    return watchSnapshot(this.#watch);
  }

  forecast(): null {
    return null;
  }

  preview(): Preview {
    return { kind: 'answered', outcome: { kind: 'onlyWatched', group: this.#options.config.group } };
  }

  probeMs(): ReadonlyMap<ServerId, number | null> {
    return this.#probeMs;
  }

  addresses(): Promise<readonly []> {
    return Promise.resolve([]);
  }

  async close(): Promise<void> {
    if (!this.#isClosed) for (const effect of leaveWatch(this.#watch)) this.#perform(effect);
    this.#isClosed = true;
    this.#autoRestart?.close();
    this.#cancelStep();
    await Promise.all([...this.#servers.values()].map((server) => server.close()));
  }

  #startAutoRestart(): AutoRestart | null {
    const { autoRestart: settings, snapshotOf, timers } = this.#options;
    if (settings === undefined) return null;
    return new AutoRestart({
      settings,
      snapshot: () => this.snapshot(),
      snapshotOf,
      isStuck: (server) => this.#servers.get(server)?.isStuck?.() === true,
      run: createRunCommand({ timers }),
      report: (server, text) => this.feed({ kind: 'restartAttempted', server, text }),
      timers,
    });
  }

  #step(input: Input | null): void {
    const { timers, unixOffsetMs } = this.#options;
    const effects = stepWatch(this.#watch, input, { now: timers.nowMs(), unixOffsetMs: unixOffsetMs() });
    this.#cancelStep();
    const waitMs = Math.max(0, deadline(this.#watch) - timers.nowMs());
    this.#cancelStep = timers.after(waitMs, () => this.#step(null));
    for (const effect of effects) this.#perform(effect);
  }

  #perform(effect: WatchEffect): void {
    switch (effect.kind) {
      case 'probe':
        return void this.#probe(effect.server, effect.timeoutMs);
      case 'send':
        return this.#options.send(effect.to, effect.message);
      case 'link':
        return this.#options.link(effect.peer, effect.isFormer);
      case 'event':
        return this.#options.emitEvent(effect.event);
      case 'answer':
        return this.#options.answer(effect.id, effect.outcome);
    }
  }

  async #probe(server: ServerId, timeoutMs: number): Promise<void> {
    const { timers } = this.#options;
    const startedAtMs = timers.nowMs();
    const result = await this.#servers.get(server)?.probe(timeoutMs);
    if (result === undefined) return;
    if (result.kind === 'answered') this.#probeMs.set(server, timers.nowMs() - startedAtMs);
    this.feed({ kind: 'probed', server, result, findings: this.#options.engine.findings?.() ?? [] });
  }
}
