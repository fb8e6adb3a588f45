// Safety rules that a simulation can disable, to prove that its checkers detect the resulting violations.

export type Rule =
  /** A vote needs an epoch above the promised one, and only one candidate gets it in that epoch. */
  | 'one-vote-an-epoch'
  | 'lease-promise'
  | 'finds-master-down'
  | 'impossible-epoch'
  | 'wait-after-restart'
  | 'margin'
  /** A voter that would no longer grant a lease withdraws it, so that the link stops renewing it. */
  | 'withdraw-grant'
  /** Acknowledgements carry the count of withdrawals, so that a lost one is noticed. */
  | 'counted-withdrawals'
  | 'fence-before-lease-ends'
  /** The kernel stops the traffic of a master when its lease has expired. */
  | 'watchdog'
  | 'power-fence'
  /** A master without an armed watchdog is replaced only when it is known to have stopped. */
  | 'disarmed-master-stays'
  /** The watchdog is disarmed under a writable master only when a majority has stored that. */
  | 'record-before-disarm'
  /** The virtual addresses leave a host before its master can be replaced. */
  | 'release-address'
  | 'group-state-on-majority'
  /** A monitor acts on its server for no leader whose epoch is below the promised one. */
  | 'latest-leader-acts'
  | 'high-water-mark'
  | 'save-before-follow'
  /** No server serves a full sync to a member that may have writes which it lacks, until they are saved. */
  | 'withhold-full-sync'
  /** A witness stops acknowledging the writes of the lost master before its position is read. */
  | 'detach-witnesses'
  /** A server leaves a synchronous group only when enough others have all writes that it has acknowledged. */
  | 'data-quorum'
  /** Masters and failovers take the number of synchronous replicas from the group state, not from the settings. */
  | 'agreed-acknowledgements'
  /** A failover relies on a higher number only when that many replicas have all earlier writes. */
  | 'replicate-before-guarantee'
  /** A pause is counted on monotonic clocks, and voters check it, too. */
  | 'counted-pause'
  | 'confirm-delay'
  /** With manual rejoin a failed master stays out until an operator brings it back. */
  | 'failed-stays-out'
  | 'drained-last'
  /** Fencing tokens are given only under a group state that is newer than the monitor's process. */
  | 'new-group-state-for-tokens'
  /** The feature level rises only if every voter is present and supports the new one. */
  | 'level-for-all'
  | 'level-never-falls'
  /** A monitor ignores a group state whose feature level it does not support. */
  | 'supported-level'
  /** A new fixed master's local monitor decides alone only after the old one has stored that it no longer does. */
  | 'one-sole-voter'
  /** While the voters change, a majority of the old voters and one of the new voters are needed. */
  | 'both-majorities';

/** Whether the rule applies. It always does, except in a simulation that switches it off. */
export function isRuleOn(config: { readonly sabotage?: ReadonlySet<Rule> }, rule: Rule): boolean {
  return config.sabotage === undefined || !config.sabotage.has(rule);
}
