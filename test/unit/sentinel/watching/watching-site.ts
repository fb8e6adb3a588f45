import type { GroupEvent } from '../../../../sentinel/model/event.js';
import type { MonitorId, ServerId } from '../../../../sentinel/model/ids.js';
import type { Input } from '../../../../sentinel/model/input.js';
import { healthyReport, type ProbeResult } from '../../../../sentinel/model/report.js';
import type { GroupSnapshot } from '../../../../sentinel/show/snapshot.js';
import { createLiveness, linkTo } from '../../../../sentinel/state/liveness.js';
import { deadline } from '../../../../sentinel/state/timers.js';
import { watchSnapshot } from '../../../../sentinel/watching/watch-snapshot.js';
import type { Watch, WatchEffect } from '../../../../sentinel/watching/watch-state.js';
import { createWatch, leaveWatch, stepWatch } from '../../../../sentinel/watching/watch.js';
import { statusText } from '../../../../src/texts/status-text.js';
import { smallGroup } from '../../../../sentinel/model/config.js';
import { M, S } from '../../../kit/worlds/lab.js';

/** How a server responds to every monitor. With `silent` and `refused` it gives no response. */
export type Behaviour = 'master' | 'silent' | 'refused' | { readonly follows: ServerId };

/** Monitors that watch the servers 5, 6 and 7, on one virtual clock. Probes and messages take no time. */
export class WatchingSite {
  readonly servers = new Map<ServerId, Behaviour>([
    [S(5), 'master'],
    [S(6), { follows: S(5) }],
    [S(7), { follows: S(5) }],
  ]);
  /** The events, each with the monitor that reported it. */
  readonly events: { readonly by: MonitorId; readonly event: GroupEvent }[] = [];
  readonly answers: WatchEffect[] = [];
  readonly #watches = new Map<MonitorId, Watch>();
  /** Monitors whose process is suspended. */
  readonly paused = new Set<MonitorId>();
  messages = 0;
  #now = 0;

  constructor() {
    for (const n of [5, 6, 7]) this.restart(M(n));
  }

  /** With `keepsLinks` only the group restarts, and the peers see no new connection. */
  restart(self: MonitorId, { keepsLinks } = { keepsLinks: false }): void {
    const config = smallGroup({ self, servers: [S(5), S(6), S(7)], voters: [M(5), M(6), M(7)], downAfterMs: 1000 });
    const liveness = createLiveness({ now: this.#now, unixOffsetMs: 0 });
    this.#watches.set(self, createWatch(config, this.#now, liveness));
    const others = [...this.#watches.keys()].filter((monitor) => monitor !== self);
    for (const other of others) {
      if (!keepsLinks) this.feed(other, { kind: 'linked', peer: self });
      this.feed(self, { kind: 'linked', peer: other });
    }
  }

  /** Stops the group on a monitor that keeps running. */
  leave(monitor: MonitorId): void {
    for (const effect of leaveWatch(this.#watch(monitor))) this.#perform(monitor, effect);
  }

  snapshot(n: number): GroupSnapshot {
    return watchSnapshot(this.#watch(M(n)));
  }

  /** `10.0.0.5 master ok` and so on, as monitor n shows it. */
  rows(n: number): string[] {
    const { servers } = this.snapshot(n);
    return servers.map(({ server, role, status }) => `${server.split(':')[0]} ${role} ${statusText(status)}`);
  }

  run(ms: number): void {
    const end = this.#now + ms;
    while (this.#now < end) {
      const awake = [...this.#watches].filter(([monitor]) => !this.paused.has(monitor));
      this.#now = Math.min(end, ...awake.map(([, watch]) => Math.max(deadline(watch), this.#now + 1)));
      // The heartbeats on the links.
      for (const [, { liveness }] of awake)
        for (const [peer] of awake) Object.assign(linkTo(liveness, peer), { heardAtMs: this.#now });
      for (const [monitor] of awake) this.feed(monitor, null);
    }
  }

  feed(monitor: MonitorId, input: Input | null): void {
    if (this.paused.has(monitor)) return;
    const effects = stepWatch(this.#watch(monitor), input, { now: this.#now, unixOffsetMs: 1_800_000_000_000 });
    for (const effect of effects) this.#perform(monitor, effect);
  }

  #perform(monitor: MonitorId, effect: WatchEffect): void {
    if (effect.kind === 'probe') {
      this.feed(monitor, { kind: 'probed', server: effect.server, result: this.#answer(effect.server) });
    }
    if (effect.kind === 'send') this.messages += 1;
    if (effect.kind === 'send') this.feed(effect.to, { kind: 'received', from: monitor, message: effect.message });
    if (effect.kind === 'event') this.events.push({ by: monitor, event: effect.event });
    if (effect.kind === 'answer') this.answers.push(effect);
  }

  #answer(server: ServerId): ProbeResult {
    const behaviour = this.servers.get(server) ?? 'silent';
    if (behaviour === 'silent' || behaviour === 'refused') return { kind: behaviour };
    return healthyReport(server, behaviour === 'master' ? null : behaviour.follows);
  }

  #watch(monitor: MonitorId): Watch {
    const watch = this.#watches.get(monitor);
    if (watch === undefined) throw new Error(`no monitor ${monitor}`);
    return watch;
  }
}
