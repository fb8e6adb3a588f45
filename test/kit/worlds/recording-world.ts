// Simulated worlds that record the events of their monitors, as test data for the history and the API.

import type { Effect, MonitorId } from '../../../sentinel/index.js';
import { createEventIds, type ReportedEvent } from '../../../src/api/event-id.js';
import { World, type WorldOptions } from '../../../tools/simulator/world/world.js';

export function createRecordingWorld(
  group: string,
  options: WorldOptions = {},
): { world: World; events: ReadonlyMap<MonitorId, readonly ReportedEvent[]> } {
  const events = new Map<MonitorId, ReportedEvent[]>();
  const idsOf = new Map<MonitorId, ReturnType<typeof createEventIds>>();
  const observe = () => ({
    onEffect: ({ monitor }: { monitor: MonitorId }, effect: Effect) => {
      if (effect.kind !== 'event') return;
      const withId = idsOf.get(monitor) ?? createEventIds(monitor);
      idsOf.set(monitor, withId);
      events.set(monitor, [...(events.get(monitor) ?? []), withId(group, effect.event)]);
    },
  });
  return { world: new World({ ...options, watch: [observe] }), events };
}

/** The events that three monitors report while they lose their master twice. */
export function eventsOfTwoFailovers(): ReadonlyMap<MonitorId, readonly ReportedEvent[]> {
  const { world, events } = createRecordingWorld('g');
  world.run(2000);
  for (let failover = 0; failover < 2; failover += 1) {
    const master = world.state(7).record.groupState?.master;
    const lost = [5, 6, 7].find((n) => world.server(n).id === master) ?? 5;
    world.killServer(lost);
    world.run(3000);
    world.server(lost).restart();
    world.run(3000);
  }
  return events;
}
