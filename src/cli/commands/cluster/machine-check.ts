// Finds members of a group that would fail together, because they are on one machine.

import { isLoopback, splitAddress } from '../../../platform/endpoint/host-port.js';
import type { CheckResult, CompletedCheck } from './check-result.js';

const HINT = 'they would fail together: move them to separate machines';

/** A cluster on loopback addresses is on one machine by design. */
export function machineResults(completed: readonly CompletedCheck[]): readonly CheckResult[] {
  return completed
    .filter(({ host }) => !isLoopback(host))
    .flatMap(({ host, document: { group, machine, servers } }): readonly CheckResult[] => {
      const neighbours = completed
        .filter(({ document }) => machine !== null && document.machine === machine && document.group === group)
        .map((each) => each.host);
      const local = servers.map(({ server }) => server).filter((server) => splitAddress(server).host === host);
      const texts = [
        ...(neighbours.length > 1 ? [`${neighbours.join(' and ')} run on the same machine`] : []),
        ...(local.length > 1 ? [`${local.join(' and ')} of ${group} run on the same host`] : []),
      ];
      return texts.map((text) => ({ result: 'warn', hosts: [host], text, hint: HINT }));
    });
}
