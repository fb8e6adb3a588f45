import type { Effect, MonitorId } from '../../../sentinel/index.js';
import { createEventIds, type ReportedEvent } from '../../../src/api/event-id.js';
import { World, type WorldOptions } from '../../../src/simulator/world/world.js';

export function createTellingWorld(
  group: string,
  options: WorldOptions = {},
): { world: World; told: ReadonlyMap<MonitorId, readonly ReportedEvent[]> } {
  const told = new Map<MonitorId, ReportedEvent[]>();
  const idsOf = new Map<MonitorId, ReturnType<typeof createEventIds>>();
  const observe = () => ({
    onEffect: ({ monitor }: { monitor: MonitorId }, effect: Effect) => {
      if (effect.kind !== 'event') return;
      const withId = idsOf.get(monitor) ?? createEventIds(monitor);
      idsOf.set(monitor, withId);
      told.set(monitor, [...(told.get(monitor) ?? []), withId(group, effect.event)]);
    },
  });
  return { world: new World({ ...options, watch: [observe] }), told };
}
