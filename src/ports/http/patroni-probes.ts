// The health checks of a port in `monitor.patroni_ports`. Where Patroni's meaning of a path differs from that on the
// HTTP port, Patroni's applies, so that a load balancer behaves as it did before.

import type { RequestHandler } from 'express';
import { acceptsWrites, isRunning, type LocalServer } from '../../api/probe.js';
import type { Supervisor } from '../../api/supervisor.js';
import type { PatroniPort } from '../../config/config.js';
import { CHECKS, fitnessOf, respondAboutServer, UNFIT, type Fitness } from './probes.js';
import { queryOf } from './requests.js';

/** Patroni does not compare tags for these. */
const UNTAGGED = ['/primary', '/readiness', '/liveness'];

export function patroniProbes(
  supervisor: Supervisor,
  { group, tags }: PatroniPort,
): readonly { readonly paths: readonly string[]; readonly handle: RequestHandler }[] {
  return CHECKS.map(([paths, , test]) => ({
    paths: paths.includes('/primary') ? ['/', ...paths] : paths,
    handle: (request, response) => {
      const query = queryOf(request);
      const wanted = [...query].flatMap(([key, value]) => (key.startsWith('tag_') ? `${key.slice(4)}=${value}` : []));
      const hasTags = paths.some((path) => UNTAGGED.includes(path)) || wanted.every((tag) => tags.includes(tag));
      const neverRead = () => supervisor.settings(group)?.neverRead ?? [];
      respondAboutServer(
        { supervisor, request, response, group },
        (local) => hasTags && test(local === null ? UNFIT : patroniFitnessOf(local, query, neverRead())),
      );
    },
  }));
}

/** A master that waits for synchronous replicas stays the primary, and a replica stays one while its master is away. */
function patroniFitnessOf(local: LocalServer, query: URLSearchParams, neverRead: readonly string[]): Fitness {
  const { snapshot, server, view } = local;
  const maxLagBytes = readLag(query.get('lag') ?? '');
  const strict = fitnessOf(local, maxLagBytes, neverRead);
  const writeStop = snapshot.writeStop?.cause === 'few-replicas' ? null : snapshot.writeStop;
  const isPrimary = acceptsWrites({ ...local, snapshot: { ...snapshot, writeStop } });
  const isStandby = server.role === 'replica' && view.role === 'replica' && isRunning(local) && view.isClosed !== true;
  const isNear = maxLagBytes === null || (server.lagBytes !== null && server.lagBytes <= maxLagBytes);
  const state = query.get('replication_state');
  const hasState = state === null || (state === 'streaming' && view.isLinked);
  return {
    ...strict,
    isPrimary,
    isReadableMaster: isPrimary,
    isReplica: isStandby && !view.isSyncing && isNear && hasState && !neverRead.includes(server.server),
    isSynchronous: strict.isSynchronous && isAmongFirst(local, neverRead),
    isReady: isPrimary || strict.isReady,
  };
}

/** With Patroni, as many standbys pass `/sync` as a commit waits for, and the others pass `/async`. */
function isAmongFirst({ snapshot, server: own }: LocalServer, neverRead: readonly string[]): boolean {
  const earlier = snapshot.servers.filter(
    ({ server, isSynchronous, isLinked, isSdown }) =>
      server < own.server && isSynchronous === true && isLinked && !isSdown && !neverRead.includes(server),
  );
  return earlier.length < (snapshot.acknowledgements?.required ?? 1);
}

const UNITS = ['B', 'kB', 'MB', 'GB', 'TB'];

/** The units are PostgreSQL's, in steps of 1024. Null, which allows any lag, if the text is no size. */
function readLag(text: string): number | null {
  const [, amount, unit = 'B'] = /^\s*(\d+(?:\.\d+)?)\s*([kMGT]?B)?\s*$/.exec(text) ?? [];
  return amount === undefined ? null : Number(amount) * 1024 ** UNITS.indexOf(unit);
}
