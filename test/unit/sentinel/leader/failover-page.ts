import { TRANSITIONS, type Transition } from '../../../../sentinel/leader/transitions.js';

/** The page docs/internals/failover.md, generated from the transition table. */
export function failoverPage(): string {
  return [HEAD, diagram(), TABLE_HEAD, ...TRANSITIONS.map(tableRow), ''].join('\n');
}

const HEAD = `# Failover state machine

Every monitor is in one of these states. At rest all monitors are \`idle\`, but one may be \`leading\`: it was elected, and
may write the group state until another monitor is elected in a higher epoch. This page is generated from the transition table
in \`sentinel/leader/transitions.ts\`. If a state has no row for an event, the monitor ignores that event.

- A failover passes through \`idle\`, \`looking\`, \`campaigning\`, \`recording\`, \`promoting\`, \`committing\`, \`activating\`, \`leading\`.
- A switchover passes through \`recording\`, \`preparing\`, \`holding\`, \`synchronizing\`, \`demoting\`, \`promoting\`, \`committing\`,
  \`activating\`, \`leading\`. Until the successor is master, it can be rolled back: \`reverting\`.
- \`recording\` and \`committing\` wait until a majority of the monitors has the group state on disk. So if the leader dies at any
  point, the next one finds a record and continues from there.
- \`deposed\` means that this monitor has promised a higher epoch, or can no longer vote, or was removed from the group.
  It leads from every state with an epoch to \`idle\`, and so does \`suspended\`. The diagram omits these transitions; the table lists them.
`;

const TABLE_HEAD = '\n| state | event | next state | reason |\n| --- | --- | --- | --- |';

function diagram(): string {
  const arrows = TRANSITIONS.filter(({ on }) => on !== 'deposed' && on !== 'suspended').flatMap(arrowsOf);
  return ['```mermaid', 'stateDiagram-v2', '  [*] --> idle', ...arrows, '```'].join('\n');
}

function arrowsOf({ from, on, to }: Transition): readonly string[] {
  return to.map((state) => `  ${from} --> ${state}: ${on}`);
}

function tableRow({ from, on, to, why }: Transition): string {
  return `| \`${from}\` | \`${on}\` | ${to.map((state) => `\`${state}\``).join(', ')} | ${why} |`;
}
