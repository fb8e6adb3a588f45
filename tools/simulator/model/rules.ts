// The safety rules that `--without` can disable. The core asks for them by these names, with `isRuleOn`.

/** docs/internals/simulator.md explains them. */
export const RULES = {
  'one-vote-an-epoch': 'a voter votes once per epoch, and never in an epoch below its promised one',
  'lease-promise': 'a voter that has promised a lease votes for no other monitor until the promise expires',
  'finds-master-down': 'a voter votes for a failover only if it considers the master down itself',
  'impossible-epoch': 'a voter ignores an epoch far above all known ones',
  'wait-after-restart': 'a restarted voter waits until every lease that it may have promised has expired',
  margin: 'a local monitor ends its lease early by a margin, to allow for clock drift',
  'withdraw-grant': 'a voter that would no longer grant a lease withdraws it before it acknowledges another heartbeat',
  'counted-withdrawals': 'each acknowledgement carries the count of withdrawals, so that a lost one is noticed',
  'fence-before-lease-ends': 'a local monitor fences its server before its lease expires',
  watchdog: 'the watchdog stops a master whose lease has expired',
  'disarmed-master-stays': 'a master without an armed watchdog is replaced only when it is known to have stopped',
  'record-before-disarm': 'a writable master does without its watchdog only when a majority has stored that',
  'power-fence': 'a lost master is confirmed fenced or powered off before another server is promoted',
  'release-address': 'a local monitor releases its virtual addresses before its master can be replaced',
  'group-state-on-majority': 'a majority has the plan on disk before a server is promoted',
  'latest-leader-acts': 'a monitor does not act for a leader whose epoch is below its promised one',
  'high-water-mark': 'a server that is too far behind the high-water mark is not promoted',
  'withhold-full-sync': 'a replica that is ahead of its master gets a full sync only after its writes are saved',
  'save-before-follow': 'an old master follows its successor only after its diverged writes are saved',
  'detach-witnesses': 'a witness stops acknowledging commits before its position is read',
  'agreed-acknowledgements': 'masters and failovers take the number of synchronous replicas from the group state',
  'replicate-before-guarantee':
    'a failover relies on more acknowledgements only when that many replicas have all earlier commits',
  'data-quorum': 'a server leaves a synchronous group only when enough others have the commits that it acknowledged',
  'counted-pause': 'a pause is timed on monotonic clocks, and voters refuse a failover during it',
  'confirm-delay': 'a master is replaced only after it has been down for confirm_delay',
  'failed-stays-out': 'with rejoin: manual, a failed master waits for an operator',
  'one-sole-voter': 'a new fixed master decides alone only after the old one has stored that it no longer does',
  'drained-last': 'a server on a drained host is chosen last',
  'new-group-state-for-tokens': 'a restarted local monitor issues fencing tokens only under a new group state',
  'both-majorities': 'a membership change requires a majority of both the old and the new voters',
  'level-for-all': 'the feature level rises only if every host is present and supports the new one',
  'level-never-falls': 'no revision lowers the feature level',
  'supported-level': 'a monitor ignores a group state whose feature level its build lacks',
  'persist-before-send': 'a monitor persists a promise before sending it',
} as const;

/** A safety rule that can be disabled to prove that a checker notices: a rule of the core, or the one of its pipeline. */
export type BreakableRule = keyof typeof RULES;

export function isRule(word: string): word is BreakableRule {
  return Object.hasOwn(RULES, word);
}
