// What the agent's jobs work with.

import type { JobControl } from '../../../contract/jobs.js';
import type { AgentContext } from '../maintenance/context.js';
import type { ServerParameters } from '../maintenance/parameters.js';
import type { Listing } from '../pgbackrest/listing.js';

export interface JobContext extends AgentContext, JobControl {
  readonly parameters: ServerParameters;
  readonly listing: Listing;
  readonly groupName: string;
  /** The highest that the monitors had seen when the job began. */
  readonly highestTimeline: number;
}
