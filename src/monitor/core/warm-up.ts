// Runs failovers among model monitors and servers, so that V8 has compiled that code before a real failover needs it
// (docs/internals/adr/0098-warm-up.md). It performs no I/O, and shares no state with the real groups.

import {
  clientMasterOf,
  create,
  deadline,
  healthyReport,
  isLinkMessage,
  monitorId,
  renew,
  serverId,
  smallGroup,
  step,
  stepLiveness,
  takeEffects,
  tick,
  type Effect,
  type GroupEvent,
  type Input,
  type LivenessInput,
  type Message,
  type MonitorId,
  type ProbeResult,
  type ServerId,
  type State,
} from '../../../sentinel/index.js';
import { eventDocument } from '../../api/event.js';
import { createEventIds } from '../../api/event-id.js';
import { decodeBatch, encodeBatch, encodeMessage } from '../../net/peers/message-codec.js';
import { SLICE_MS, type Timers } from '../../platform/timers.js';

/** A monitor that has just started needs its time for links and leases. `bin/tune-v8.js` allows for this delay. */
const DELAY_MS = 5000;
/** Between slices, so that the warm-up takes at most a fifth of the time. */
const PAUSE_MS = 4 * SLICE_MS;
/** More rounds made no failover faster. */
const ROUNDS = 3;

/** Starts after a delay, and costs about 0.3 s of CPU time. */
export function warmUp(timers: Timers): void {
  const steps = rehearse();
  const runSlice = (): void => {
    const untilMs = timers.nowMs() + SLICE_MS;
    while (steps.next().done !== true) {
      if (timers.nowMs() >= untilMs) return void timers.after(PAUSE_MS, runSlice);
    }
  };
  timers.after(DELAY_MS, runSlice);
}

const GROUP = 'warm-up';
const [A, B, C] = [serverId('a:6379'), serverId('b:6379'), serverId('c:6379')];
const SERVERS = [A, B, C];
const VOTERS = ['a:26379', 'b:26379', 'c:26379'].map(monitorId);
const POSITION = { lineage: GROUP, offset: 1, ancestors: [] };
const DONE = { isDone: true, position: POSITION } as const;
/** In model time. A round needs a fraction of it. */
const TIMEOUT_MS = 5000;

/**
 * Each round forms a group, switches over, and replaces a dead master. Yields after each step, with the text of the
 * events in it. Deterministic.
 */
export function* rehearse(): Generator<readonly string[], void> {
  for (let round = 0; round < ROUNDS; round++) {
    const group = new ModelGroup();
    yield* group.runUntilMaster(A);
    group.request([B, C, A]);
    yield* group.runUntilMaster(B);
    group.kill(B);
    yield* group.runUntilMaster(C);
  }
}

interface ModelMonitor {
  readonly state: State;
  readonly inputs: Input[];
}

class ModelGroup {
  readonly #monitors = new Map<MonitorId, ModelMonitor>();
  /** The master of each running server; null for a master. */
  readonly #upstreams = new Map(SERVERS.map((server) => [server, server === A ? null : A]));
  readonly #unfenced = new Set<ServerId>();
  #now = 0;

  constructor() {
    for (const [seed, self] of VOTERS.entries()) {
      const config = smallGroup({ self, voters: VOTERS, servers: SERVERS, minHealthyReplicas: null });
      this.#monitors.set(self, { state: create(config, { seed, now: 0, record: null }), inputs: [] });
    }
  }

  kill(server: ServerId): void {
    this.#upstreams.delete(server);
    for (const { inputs } of this.#monitors.values()) inputs.push({ kind: 'connectionLost', server });
  }

  request(order: readonly ServerId[]): void {
    const [first] = this.#monitors.values();
    first?.inputs.push({ kind: 'requested', id: GROUP, change: { kind: 'order', order } });
  }

  /** Runs until the server accepts writes, and all monitors send clients to it. */
  *runUntilMaster(server: ServerId): Generator<readonly string[], void> {
    const monitors = [...this.#monitors.values()];
    while (this.#now < TIMEOUT_MS) {
      const isIdle = monitors.every(({ inputs }) => inputs.length === 0);
      const isAnnounced = monitors.every(({ state }) => clientMasterOf(state) === server);
      if (isIdle && isAnnounced && this.#unfenced.has(server)) return;
      this.#now = Math.max(this.#now + 1, isIdle ? Math.min(...monitors.map(({ state }) => deadline(state))) : 0);
      for (const monitor of monitors) yield this.#step(monitor);
    }
  }

  #step({ state, inputs }: ModelMonitor): readonly string[] {
    const { self } = state.config;
    const own = inputs.splice(0).filter((input) => {
      if (input.kind === 'linked') this.#stepLinks(state, input);
      if (input.kind !== 'received' || !isLinkMessage(input.message)) return true;
      this.#stepLinks(state, { ...input, message: input.message });
      return false;
    });
    this.#stepLinks(state, null);
    if (own.length > 0) step(state, own, this.#now);
    else if (this.#now >= deadline(state)) tick(state, this.#now);
    const effects = takeEffects(state);
    inputs.push(...effects.flatMap((effect) => this.#perform(self, effect) ?? []));
    return effects.flatMap((effect) => (effect.kind === 'event' ? textOf(self, effect.event) : []));
  }

  /** A leader can ask a local monitor to promote its server only if it has that monitor's link heartbeats. */
  #stepLinks(state: State, input: LivenessInput | null): void {
    for (const effect of stepLiveness(state.liveness, input, this.#now)) {
      if (effect.kind === 'send') this.#send(state.config.self, effect.to, effect.message);
      if (effect.kind === 'renewed') renew(state);
    }
  }

  /** Returns the result, if the effect has one. */
  #perform(self: MonitorId, effect: Effect): Input | null {
    if (effect.kind === 'send') this.#send(self, effect.to, effect.message);
    if (effect.kind === 'link') return { kind: 'linked', peer: effect.peer };
    if (effect.kind === 'persist') return { kind: 'persisted', record: effect.record };
    if (effect.kind === 'performFor') {
      this.#perform(self, effect.action);
      return { kind: 'performedFor', requester: effect.requester, server: effect.action.server, result: DONE };
    }
    if (!('server' in effect) || effect.kind === 'detach' || effect.kind === 'inspect') return null;
    const { kind, server } = effect;
    if (kind === 'probe') return { kind: 'probed', server, result: this.#probe(server) };
    if (kind === 'promote' || kind === 'follow') this.#upstreams.set(server, kind === 'follow' ? effect.master : null);
    if (kind === 'fence') this.#unfenced.delete(server);
    if (kind === 'unfence') this.#unfenced.add(server);
    return { kind: 'performed', action: kind, server, result: DONE };
  }

  #send(from: MonitorId, to: MonitorId, message: Message): void {
    const batch = decodeBatch(Buffer.from(encodeBatch([encodeMessage(GROUP, message)])));
    for (const entry of batch.isValid ? batch.entries : []) {
      if ('message' in entry) this.#monitors.get(to)?.inputs.push({ kind: 'received', from, message: entry.message });
    }
  }

  #probe(server: ServerId): ProbeResult {
    const upstream = this.#upstreams.get(server);
    if (upstream === undefined) return { kind: 'refused' };
    const isFenced = upstream === null ? !this.#unfenced.has(server) : null;
    return { ...healthyReport(server, upstream), position: POSITION, hasData: true, isFenced };
  }
}

function textOf(monitor: MonitorId, event: GroupEvent): string {
  return eventDocument(GROUP, createEventIds(monitor)(GROUP, event), monitor).text;
}
