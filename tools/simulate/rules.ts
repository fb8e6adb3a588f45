import type { BreakableRule } from '../../src/simulator/model/site.js';

/** docs/internals/simulator.md explains them. */
export const RULES: Readonly<Record<BreakableRule, string>> = {
  'one-vote-an-epoch': 'a voter votes once an epoch, and in none below the one that it promised',
  'lease-promise': 'a voter that promised a lease votes for nobody else until it ends',
  'finds-master-down': 'a voter finds the master down itself before it votes it away',
  'impossible-epoch': 'an epoch far above everything known is ignored',
  'wait-after-restart': 'a restarted voter waits out what it may have promised',
  margin: 'a local monitor takes a margin off its lease, for clocks that run at different rates',
  'fence-before-lease-ends': 'a local monitor fences its server before its lease ends',
  'fence-before-promote': 'a promoted server refuses writes until its local monitor has a lease',
  watchdog: 'the kernel stops the traffic of a master whose lease has ended',
  'power-fence': 'a lost master is known to be fenced, or its host is off, before another server is promoted',
  'release-address': 'a local monitor takes its virtual addresses away before its master can be replaced',
  'group-state-on-majority': 'the group state is on a majority of the disks before anybody is promoted',
  'latest-leader-acts': 'a monitor acts on its server for no leader of an epoch below the promised one',
  'high-water-mark': 'nobody is promoted who lacks more of the old master’s writes than is allowed',
  'save-before-follow': 'a master that may hold more than its successor follows only when that is kept',
  'detach-witnesses': 'a witness stops acknowledging before its position is read',
  'data-quorum': 'a server leaves a synchronous group only when enough others have its writes',
  'counted-pause': 'no time of day ends a pause, and voters refuse during it',
  'confirm-delay': 'a master is replaced only when it has been down for confirm_delay',
  'failed-stays-out': 'with manual rejoin a failed master waits for an operator',
  'drained-last': 'a drained host is chosen after all others',
  'new-group-state-for-tokens': 'a restarted local monitor gives fencing tokens only under a new group state',
  'both-majorities': 'while the voters change, it takes a majority of those before and of those after',
  'persist-before-send': 'what a monitor says is on its disk before it says it',
};

export function isRule(word: string): word is BreakableRule {
  return Object.hasOwn(RULES, word);
}
