import type { Forecast } from '../../../../sentinel/index.js';
import { lossText, prospectText } from '../../../texts/forecast-text.js';
import type { TimelineEntry } from '../events/timeline.js';
import { factDocument, type FactDocument } from '../fact.js';
import { budgetDocuments, type BudgetDocument, type FailoverTimes } from './budget.js';

/** What happened last to the master of a group, and what would happen next. */
export interface WhyDocument {
  readonly group: string;
  /** The monitor that answers. */
  readonly monitor: string;
  /** `servers`: Quorate only watches the group, so the lists below are empty. */
  readonly elected_by: 'monitors' | 'servers';
  /** The last change of the master, and the last time since then that the master was down and kept its role. */
  readonly history: readonly TimelineEntry[];
  /** Whether each server would be promoted now. */
  readonly servers: readonly ServerForecast[];
  /** What happens if a host is lost now. Empty while the master is down or is being changed. */
  readonly hosts: readonly HostForecast[];
  /** Empty if no server would take the master's place. */
  readonly budget: readonly BudgetDocument[];
}

/** Whether a server would be promoted. */
export interface ServerForecast extends FactDocument {
  readonly server: string;
}

/** What the loss of a host does. */
export interface HostForecast extends FactDocument {
  readonly host: string;
}

/** What the document is made of. */
export interface WhySource extends Pick<WhyDocument, 'group' | 'monitor' | 'history'> {
  /** Null where the servers elect their master themselves. */
  readonly forecast: Forecast | null;
  /** How long the last failover took; null if none is known. */
  readonly last: FailoverTimes | null;
}

/** Makes the public document; pure. */
export function whyDocument({ forecast, last, ...known }: WhySource): WhyDocument {
  const { servers, hosts, budget } = forecast ?? { servers: [], hosts: [], budget: null };
  return {
    ...known,
    elected_by: forecast === null ? 'servers' : 'monitors',
    servers: servers.map((each) => ({ ...factDocument(each, prospectText(each)), server: each.server })),
    hosts: hosts.map((each) => ({ ...factDocument(each, lossText(each)), host: each.host })),
    budget: budget === null ? [] : budgetDocuments(budget, last),
  };
}
