import type { Scenario } from '../scenario.js';
import { measureAudience, measureAudienceElsewhere } from './audience-scenario.js';
import { measureCommand } from './command-scenario.js';
import { measureHttpFlood } from './http-flood-scenario.js';
import { measurePage } from './page-scenario.js';

/** How long people wait for an answer, and what many of them cost a monitor. */
export const ANSWER_SCENARIOS: readonly Scenario[] = [
  { name: 'command', title: 'ts show server', runsOf: () => 1, measure: measureCommand },
  { name: 'page', title: 'live page in Chromium', runsOf: (runs) => runs, measure: measurePage },
  {
    name: 'audience',
    title: '100 pages, 100 scrapes/s, 500 probes/s, then kill -9 of the master',
    runsOf: (runs) => runs,
    measure: measureAudience,
  },
  {
    name: 'elsewhere',
    title: 'the same clients ask no monitor, then kill -9 of the master',
    runsOf: (runs) => runs,
    measure: measureAudienceElsewhere,
  },
  ...(['serial', 'pipelined'] as const).map(
    (mode): Scenario => ({
      name: `http-${mode}`,
      title: `${mode} HTTP flood from 20 addresses, then kill -9 of the master`,
      runsOf: (runs) => runs,
      measure: (stage) => measureHttpFlood(stage, mode),
    }),
  ),
];
