import type { MonitorId } from '../../../sentinel/index.js';
import type { ReportedEvent } from '../../../src/api/event-id.js';
import { createTellingWorld } from './telling-world.js';

/** The events that three monitors report while they lose their master twice. */
export function eventsOfTwoFailovers(): ReadonlyMap<MonitorId, readonly ReportedEvent[]> {
  const { world, told } = createTellingWorld('g');
  world.run(2000);
  for (let failover = 0; failover < 2; failover += 1) {
    const master = world.state(7).record.groupState?.master;
    const lost = [5, 6, 7].find((n) => world.server(n).id === master) ?? 5;
    world.killServer(lost);
    world.run(3000);
    world.server(lost).restart();
    world.run(3000);
  }
  return told;
}
