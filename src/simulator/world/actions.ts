import {
  actionTimeoutMs,
  minReplicas,
  type ActionResult,
  type Requester,
  type Effect,
  type Input,
  type ProbeResult,
  type ServerId,
} from '../../../sentinel/index.js';
import { gatherWrites, type Gathering } from './gather-writes.js';
import { worldTime, type Host } from '../model/host.js';
import { perform, type ModelAction } from '../model/perform.js';
import type { ModelServer } from '../model/model-server.js';
import type { Site } from '../model/site.js';

/** What an effect needs from the process that runs it. */
export interface ActionContext {
  readonly site: Site;
  readonly feed: (host: Host, input: Input) => void;
  /** Schedules `run`, which is dropped if the monitor's process exits first. */
  readonly later: (host: Host, ms: number, run: () => void) => void;
  readonly killServer: (server: ModelServer) => void;
}

type ProbeEffect = Extract<Effect, { kind: 'probe' }>;

/** The server builds its report when the probe arrives, and the response takes as long again to get back. */
export function probe(host: Host, { server: id, depth, timeoutMs }: ProbeEffect, context: ActionContext): void {
  const { site } = context;
  const server = serverOf(site, id);
  let isOver = false;
  const tell = (result: ProbeResult): void => {
    if (isOver) return;
    isOver = true;
    context.feed(host, { kind: 'probed', server: id, result });
  };
  const { life } = host;
  const wayMs = passageMs(site, host, server);
  const giveUp = (): void => context.later(host, timeoutMs, () => tell({ kind: 'silent' }));
  const report = (): void => {
    if (host.life !== life) return;
    const result = answerOf(host, server, { depth, whole: server.report(replicasOf(site, server)) });
    if (!site.network.reaches(host.n, server.n)) return giveUp();
    context.later(host, wayMs / 2, () => tell(result));
  };
  if (!site.network.reaches(host.n, server.n)) return giveUp();
  context.later(host, wayMs / 2, () => {
    if (!server.isHung) return report();
    server.backlog.push(report);
    giveUp();
  });
}

/** A ping is answered with `alive` if the monitor already has a report from this instance. */
function answerOf(
  host: Host,
  { id }: ModelServer,
  asked: Pick<ProbeEffect, 'depth'> & { whole: ProbeResult },
): ProbeResult {
  const { depth, whole } = asked;
  if (whole.kind !== 'answered') return whole;
  const isKnown = host.met.get(id) === whole.instance;
  host.met.set(id, whole.instance);
  return depth === 'ping' && isKnown ? { kind: 'alive' } : whole;
}

/** Sends an action to a server, optionally for a leader. The server may perform it even if the response is lost. */
export function act(host: Host, action: ModelAction, context: ActionContext, requester: Requester | null = null): void {
  const { site } = context;
  const server = serverOf(site, action.server);
  const timeoutMs = limitOf(host, action);
  const wayMs = passageMs(site, host, server);
  let isOver = false;
  const end = (result: ActionResult): void => {
    if (isOver) return;
    isOver = true;
    const { kind, server: acted } = action;
    if (requester === null) context.feed(host, { kind: 'performed', action: kind, server: acted, result });
    else context.feed(host, { kind: 'performedFor', requester, server: acted, result });
  };
  const { instance } = server;
  context.later(host, timeoutMs, () => {
    if (isOver) return;
    // The last step of the escalation: a server that cannot be fenced is killed, unless it is a replica or has
    // restarted.
    const isStopped = action.kind === 'fence' && !action.keepsClients && server.instance === instance;
    if (isStopped) {
      site.note(host, () => `stops server ${server.n}`);
      context.killServer(server);
    }
    end(isStopped ? { isDone: true, position: null } : { isDone: false, reason: 'no answer' });
  });
  if (!site.network.admits(host.n, server.n)) return;
  const isWanted = host.n === server.n ? newWish(host, action) : always;
  const carryOut = (): void => {
    const isGone = !server.isUp || server.instance !== instance;
    const result = isGone ? GONE[action.kind] : isWanted() ? carried(host, server, action, site) : OVERTAKEN;
    if (!site.network.isCut(server.n, host.n)) context.later(host, wayMs / 2, () => end(result));
  };
  const send = (): void =>
    site.agenda.later(server.turnMs(site.agenda.now + wayMs / 2) - site.agenda.now, () => {
      if (server.isHung) server.backlog.push(carryOut);
      else carryOut();
    });
  const witnesses = action.kind === 'promote' ? (action.witnesses ?? 0) : 0;
  const { groupState = null, promised: epoch } = host.state?.record ?? {};
  if (witnesses === 0 || groupState === null || epoch === undefined) return send();
  const lost = serverOf(site, groupState.master);
  const gathering = { site, host, successor: server, epoch, lost, covered: new Set<ModelServer>() };
  gather(gathering, context, {
    witnesses,
    untilMs: site.agenda.now + timeoutMs / 2,
    onEnd: (isSure) => (isSure ? send() : end(UNCONFIRMED)),
  });
}

interface Goal {
  readonly witnesses: number;
  readonly untilMs: number;
  readonly onEnd: (isSure: boolean) => void;
}

const LOOK_MS = 5;

const UNCONFIRMED: ActionResult = { isDone: false, reason: 'may lack acknowledged writes' };

/** Polls the witnesses until the successor has the writes of enough of them. */
function gather(gathering: Gathering, context: ActionContext, goal: Goal): void {
  const { site, host, covered } = gathering;
  gatherWrites(gathering);
  context.later(host, site.network.passageMs() + LOOK_MS, () => {
    if (site.agenda.now >= goal.untilMs) goal.onEnd(false);
    else if (covered.size >= goal.witnesses) goal.onEnd(true);
    else gather(gathering, context, goal);
  });
}

const always = (): boolean => true;

/** As in src/host/fence/, an unfence is dropped if the local monitor has requested a fence since. */
function newWish(host: Host, { kind }: ModelAction): () => boolean {
  if (kind !== 'fence' && kind !== 'unfence') return always;
  const { life } = host;
  host.requests += 1;
  const request = host.requests;
  return () => kind === 'fence' || (host.requests === request && host.life === life);
}

function carried(host: Host, server: ModelServer, action: ModelAction, site: Site): ActionResult {
  if (host.n !== server.n && site.configOf(host.monitor).actsFrom === 'own-host') return TOO_FAR;
  const { replicaRule } = server;
  if (action.kind === 'unfence' && replicaRule !== null && host.state !== null)
    server.replicaRule = { ...replicaRule, least: minReplicas(host.state) };
  const result = perform(server, action);
  site.observers.onAction(server, action, host);
  return result;
}

/** A host's files and processes are out of reach of other hosts. */
const TOO_FAR: ActionResult = { isDone: false, reason: 'only its own host can do that' };

const OVERTAKEN: ActionResult = { isDone: false, reason: 'overtaken by a fence' };

/**
 * The results if the server has exited; its next process never sees these commands. A fence succeeds, because a dead
 * process accepts no writes.
 */
const GONE: Readonly<Record<ModelAction['kind'], ActionResult>> = {
  promote: { isDone: false, reason: 'nobody listens' },
  follow: { isDone: false, reason: 'nobody listens' },
  saveDivergedWrites: { isDone: false, reason: 'nobody listens' },
  hold: { isDone: false, reason: 'nobody listens' },
  resume: { isDone: false, reason: 'nobody listens' },
  unfence: { isDone: false, reason: 'nobody listens' },
  fence: { isDone: true, position: null },
};

/** A monitor measures timeouts on its own clock. */
function limitOf(host: Host, action: ModelAction): number {
  const usualMs = host.state === null ? 0 : actionTimeoutMs(host.state, action.server);
  const ownMs = action.kind === 'fence' ? action.timeoutMs : usualMs;
  return worldTime(host, ownMs) - worldTime(host, 0);
}

function passageMs(site: Site, host: Host, server: ModelServer): number {
  return host.n === server.n ? 1 : site.network.passageMs();
}

function replicasOf(site: Site, master: ModelServer): readonly ServerId[] {
  if (master.role !== 'master') return [];
  return [...site.servers.values()].filter((each) => each.master === master.id && each.isUp).map((each) => each.id);
}

function serverOf(site: Site, id: ServerId): ModelServer {
  const found = site.servers.get(id);
  if (found === undefined) throw new RangeError(`no server ${id}`);
  return found;
}
