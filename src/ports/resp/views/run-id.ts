import type { MonitorId } from '../../../../sentinel/index.js';
import type { Supervisor } from '../../../api/supervisor.js';

/** Finds the run ID of a monitor, also of this one. It identifies monitors in the Sentinel protocol. */
export function runIdOf(supervisor: Supervisor): (monitor: MonitorId) => string | null {
  return (monitor) => (monitor === supervisor.monitor ? supervisor.runId : supervisor.runIdOf(monitor));
}
