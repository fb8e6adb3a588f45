// Implements `depends_on`: an unresponsive server is unknown, not down, while the group it is reached through is down.

import { hostOf, type ProbeResult, type ServerId } from '../../../sentinel/index.js';
import type { WatchedEngine } from '../../engines/contract/engine.js';

export interface Dependency {
  readonly name: string;
  readonly servers: readonly ServerId[];
  readonly engine: WatchedEngine;
}

/** Probes must finish before the lack of a response counts as `down`. */
const TIMEOUT_FRACTION = 0.8;

/** Probes each server together with the dependency's server on the same host, or else with all of its servers. */
export function withDependency(engine: WatchedEngine, dependency: Dependency): WatchedEngine {
  return {
    ...engine,
    attach: (server) => {
      const target = engine.attach(server);
      const colocated = dependency.servers.filter((each) => hostOf(each) === hostOf(server));
      const steps = (colocated.length > 0 ? colocated : dependency.servers).map((each) =>
        dependency.engine.attach(each),
      );
      const detail = `it is reached through ${dependency.name}, which is down`;
      return {
        probe: async (timeoutMs): Promise<ProbeResult> => {
          const dependencyProbes = Promise.all(steps.map((step) => step.probe(TIMEOUT_FRACTION * timeoutMs)));
          const result = await target.probe(TIMEOUT_FRACTION * timeoutMs);
          const isKnown =
            result.kind === 'answered' || (await dependencyProbes).some(({ kind }) => kind === 'answered');
          return isKnown ? result : { kind: 'faulty', fault: 'no-route', detail };
        },
        isStuck: () => target.isStuck?.() === true,
        onConnectionLost: (listener) => target.onConnectionLost(listener),
        close: async () => void (await Promise.all([target, ...steps].map((each) => each.close()))),
      };
    },
  };
}
