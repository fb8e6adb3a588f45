import { hostOf, type ProbeResult, type ServerId } from '../../../sentinel/index.js';
import type { WatchedEngine } from '../../engines/contract/engine.js';

/** The group through which the servers of another one are reached. */
export interface Way {
  readonly name: string;
  readonly servers: readonly ServerId[];
  readonly engine: WatchedEngine;
}

/** The probes end before a silence would count as `down`. */
const LIMIT_PART = 0.8;

/**
 * Probes each server together with its way: the server of that group on the same host, or else all of them. If the way is
 * down, a server that does not answer is unknown.
 */
export function behindWay(engine: WatchedEngine, way: Way): WatchedEngine {
  return {
    ...engine,
    attach: (server) => {
      const target = engine.attach(server);
      const beside = way.servers.filter((each) => hostOf(each) === hostOf(server));
      const steps = (beside.length > 0 ? beside : way.servers).map((each) => way.engine.attach(each));
      const detail = `it is reached through ${way.name}, which is down`;
      return {
        probe: async (timeoutMs): Promise<ProbeResult> => {
          const ways = Promise.all(steps.map((step) => step.probe(LIMIT_PART * timeoutMs)));
          const result = await target.probe(LIMIT_PART * timeoutMs);
          const isKnown = result.kind === 'answered' || (await ways).some(({ kind }) => kind === 'answered');
          return isKnown ? result : { kind: 'faulty', fault: 'no-route', detail };
        },
        onConnectionLost: (listener) => target.onConnectionLost(listener),
        close: async () => void (await Promise.all([target, ...steps].map((each) => each.close()))),
      };
    },
  };
}
