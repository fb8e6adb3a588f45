// The mutations, one for each safety rule of the core.

/** One essential line of the voting core, changed so that it no longer has its effect. */
export interface Mutant {
  /** The rule that the line implements. */
  readonly rule: string;
  /** The path of the file in `sentinel/`. */
  readonly file: string;
  /** The original text, which occurs once in the file, and the text that replaces it. */
  readonly from: string;
  readonly to: string;
}

const mutant = (rule: string, file: string, from: string, to: string): Mutant => ({ rule, file, from, to });

export const MUTANTS: readonly Mutant[] = [
  mutant(
    'a voter votes once per epoch',
    'consensus/election.ts',
    'request.epoch < promised || (request.epoch === promised && votedFor !== from)',
    'request.epoch < promised',
  ),
  mutant(
    'no vote in an epoch below the promised one',
    'consensus/election.ts',
    'request.epoch < promised || (request.epoch === promised && votedFor !== from)',
    'request.epoch === promised && votedFor !== from',
  ),
  mutant(
    'no vote while the local server may accept writes',
    'consensus/election.ts',
    'groupState !== null && !isFencedHere(state, groupState.master)',
    'groupState !== null && false',
  ),
  mutant(
    'the vote of a candidate for itself counts only once it is on disk',
    'consensus/election.ts',
    'return durable.promised === epoch && durable.votedFor === voter;',
    'return durable !== null && epoch > 0;',
  ),
  mutant(
    'a voter must itself consider the master down',
    'consensus/election.ts',
    "healthOf(state, groupState.master).isDown || !isRuleOn(state.config, 'finds-master-down')",
    'true',
  ),
  mutant(
    'no vote while a promise to another local monitor is in force',
    'lease/lease.ts',
    'given !== null && given.localMonitor !== candidate && state.now < given.untilMs',
    'given !== null && false',
  ),
  mutant(
    'a voter remembers what it promised under older voters',
    'lease/lease.ts',
    '[...lease.earlier, before]',
    '[...lease.earlier]',
  ),
  mutant(
    'a restarted voter waits until its former promises have expired',
    'lease/lease.ts',
    "return isRuleOn(config, 'wait-after-restart') ? lease.owedUntilMs : 0;",
    "return isRuleOn(config, 'wait-after-restart') ? 0 * lease.owedUntilMs : 0;",
  ),
  mutant(
    'votes wait until an unfenceable master has stopped by itself',
    'lease/unfenceable.ts',
    'return Math.max(silentSinceMs, state.tenureSinceMs) + length.unfenceableMs;',
    'return 0;',
  ),
  mutant(
    'no lease after a vote in a later epoch',
    'lease/lease.ts',
    ' || promised > groupState.epoch) return false;',
    ') return false;',
  ),
  mutant(
    'a lease starts when the request is sent',
    'lease/lease.ts',
    'notePromise(state, from, atMs, lengthMs);',
    'notePromise(state, from, Math.max(atMs, state.now), lengthMs);',
  ),
  mutant(
    'a renewal starts when the heartbeat is sent',
    'members/liveness.ts',
    'link.ackedAtMs = sentAtMs;',
    'link.ackedAtMs = liveness.now;',
  ),
  mutant(
    'a voter extends its promise with each acknowledgement',
    'lease/lease.ts',
    'if (untilMs > given.untilMs) lease.given',
    'if (isOwn && untilMs > given.untilMs) lease.given',
  ),
  mutant(
    'acknowledgements after a withdrawal renew nothing',
    'lease/lease.ts',
    '(standing.end ?? linkTo(liveness, voter)).ackedAtMs',
    'linkTo(liveness, voter).ackedAtMs',
  ),
  mutant(
    'a withdrawal ends the standing of its group',
    'members/liveness.ts',
    'return endStanding(link, message.group);',
    'return;',
  ),
  mutant('withdrawals are counted', 'members/liveness.ts', 'link.withdrawals += 1;', 'link.withdrawals += 0;'),
  mutant(
    'a gap in the withdrawals ends all standings',
    'members/liveness.ts',
    '    endStandings(link);\n    // The count',
    '    // The count',
  ),
  mutant(
    'no acknowledgement from before a gap counts for a later grant',
    'members/liveness.ts',
    '    link.ackedAtMs = Number.NEGATIVE_INFINITY;\n',
    '',
  ),
  mutant(
    'a withdrawal after a lost one does not hide the gap',
    'members/liveness.ts',
    'count === received.last + 1',
    'count > received.last',
  ),
  mutant(
    'a grant from before a withdrawal is not renewed',
    'members/liveness.ts',
    'count < (received.byGroup.get(group) ?? received.first)',
    'count < received.first',
  ),
  mutant(
    'a grant from before a gap is not renewed',
    'members/liveness.ts',
    'received.byGroup.get(group) ?? received.first',
    'received.byGroup.get(group) ?? 0',
  ),
  mutant(
    'a grant with a count that the link has not reached is not renewed',
    'members/liveness.ts',
    ' || count > received.last',
    '',
  ),
  mutant(
    'a voter withdraws its grant when the terms change',
    'lease/lease.ts',
    '  if (!isGiven(state, { ...terms, lengthMs: countedMs })) stopRenewing(state);\n',
    '',
  ),
  mutant(
    'a voter withdraws its grant when the lease gets shorter',
    'lease/lease.ts',
    'Math.min(lengthMs, state.lease.given?.lengthMs ?? lengthMs)',
    'state.lease.given?.lengthMs ?? lengthMs',
  ),
  mutant(
    'a voter withdraws a grant that is released',
    'lease/lease.ts',
    '  stopRenewing(state);\n  state.lease.given = null;',
    '  state.lease.given = null;',
  ),
  mutant(
    'a voter withdraws its grant after a vote',
    'consensus/renewal.ts',
    ' && mayGrant(state, given.localMonitor, heartbeat)',
    '',
  ),
  mutant(
    'a voter withdraws a grant that has expired',
    'consensus/renewal.ts',
    'state.now < given.untilMs && given.groupState',
    'given.groupState',
  ),
  mutant(
    'only an observation is handled before the phases have run',
    'core.ts',
    'next !== undefined && canShareStep(next)',
    'next !== undefined',
  ),
  mutant(
    'a group that stops withdraws from every peer',
    'members/liveness.ts',
    '  for (const peer of liveness.links.keys()) withdraw(state, peer);\n',
    '',
  ),
  mutant(
    'a backlog does not delay the first fence of a restarted monitor',
    'priority.ts',
    "guard.state !== 'unknown' || localMaster(state) === null",
    'localMaster(state) !== undefined',
  ),
  mutant(
    'a margin is subtracted for clock drift',
    'lease/lease.ts',
    'Math.max(leaseInUse(state)?.marginMs ?? 0, lengthMs / 10) : 0',
    '0 * lengthMs : 0',
  ),
  mutant(
    'only a persisted lease length is promised',
    'lease/lease.ts',
    'if (request.lengthMs > state.durable.longestLeaseMs) return;',
    '',
  ),
  mutant(
    'a lease length is no longer relied on once a shorter one is being written',
    'lease/lease-length.ts',
    '  state.durable = { ...state.durable, longestLeaseMs: neededMs };\n',
    '',
  ),
  mutant(
    'a shorter promise does not end the longer one before it',
    'lease/lease.ts',
    'Math.max(now + lengthMs, before?.localMonitor === localMonitor ? before.untilMs : now)',
    'now + lengthMs',
  ),
  mutant(
    'a local monitor does not count itself after a vote',
    'lease/lease.ts',
    'ownMs = hasVoted ?',
    'ownMs = false ?',
  ),
  mutant(
    'a monitor without persistent state writes no record',
    'state/state.ts',
    ' || state.isRecovering) return;',
    ') return;',
  ),
  mutant('a lease requires a majority', 'lease/lease.ts', 'sorted[neededOf(state, voters) - 1]', 'sorted[0]'),
  mutant(
    'the fence starts before the lease expires',
    'lease/lease.ts',
    ' - state.periods.fenceLeadMs - maxLateMs(state)',
    '',
  ),
  mutant(
    'the voters of a lost master are free only when it is fenced',
    'fencing/guard.ts',
    "if (state.guard.state === 'fenced' && isRelinquished(state, server))",
    'if (isRelinquished(state, server))',
  ),
  mutant(
    'a local monitor fences its own master before it campaigns to replace it',
    'fencing/guard.ts',
    'return guardedServer(state) !== master || isOutOfServiceHere(state);',
    'return guardedServer(state) !== master || master.length > 0;',
  ),
  mutant('the guard detects that its server was restarted', 'fencing/guard.ts', '  noteProcess(state, server);\n', ''),
  mutant(
    'a lease unfences only a server that reports that it is the master',
    'fencing/guard.ts',
    "isMine && health.report?.role === 'master' && !shouldAbandon",
    'isMine && health.report !== null && !shouldAbandon',
  ),
  mutant(
    'silence during a pause does not count against a server',
    'tilt.ts',
    '  for (const health of state.serverHealth.values()) forgetSilence(health, state.now);\n',
    '',
  ),
  mutant(
    'a paused leader stops leading',
    'tilt.ts',
    "if (state.leadership.state !== 'idle') {",
    "if (state.leadership.state === 'idle') {",
  ),
  mutant(
    'promises among former voters delay the next change',
    'members/membership.ts',
    'state.now < untilMs && !isSame(voters)',
    'state.now < untilMs && voters.length === 0 && !isSame(voters)',
  ),
  mutant(
    'a restarted voter delays a change of voters',
    'members/membership.ts',
    'if (state.now < owedUntilMs) return true;',
    'if (owedUntilMs < 0) return true;',
  ),
  mutant(
    'a membership change requires both majorities',
    'members/members.ts',
    '[currentVoters(state), next.voters] : [next.voters]',
    '[next.voters] : [next.voters]',
  ),
  mutant(
    'voters change one at a time',
    'model/group-state.ts',
    'next === null || isOneStep(voters, next.voters)',
    'true',
  ),
  mutant(
    'a monitor without persistent state hears from enough peers before it votes',
    'consensus/persistence.ts',
    'peersNeededToRecover(voters.length))) return;',
    'Math.min(1, peersNeededToRecover(voters.length)))) return;',
  ),
  mutant(
    'a monitor without persistent state promises what the others have promised',
    'consensus/persistence.ts',
    'Math.max(beat.promised, reportedBefore(state, beat))',
    '0 * beat.promised',
  ),
  mutant(
    'a monitor that hears of promises that it has forgotten starts without persistent state',
    'consensus/persistence.ts',
    'if (reported > record.promised && !state.isRecovering)',
    'if (reported < 0 && !state.isRecovering)',
  ),
  mutant(
    'a group state from a leader below the promised epoch is rejected',
    'consensus/group-state-write.ts',
    'const isStored = epoch >= promised && ',
    'const isStored = promised >= 0 && ',
  ),
  mutant(
    'the leader counts its own copy of the group state only when that is on disk',
    'consensus/group-state-write.ts',
    'compareGroupStates(state.durable.groupState, groupState) >= 0 && ',
    '',
  ),
  mutant(
    'a later group state raises the promised epoch',
    'consensus/group-state-write.ts',
    'const isLater = groupState.epoch > state.record.promised;',
    'const isLater = groupState.epoch < 0;',
  ),
  mutant('promises for the former master are dropped', 'consensus/group-state-write.ts', '    dropLease(state);\n', ''),
  mutant(
    'a majority has the group state on disk before a server is promoted',
    'consensus/group-state-write.ts',
    "isEnough(state, isStored) || !isRuleOn(state.config, 'group-state-on-majority')",
    'write.stored.size >= 0 || isEnough(state, isStored)',
  ),
  mutant(
    'a vote is sent only once it is on disk',
    'pipeline.ts',
    "(message.kind === 'vote' && message.isGranted) || ",
    '',
  ),
  mutant(
    'a group state is confirmed only once it is on disk',
    'pipeline.ts',
    "|| (message.kind === 'written' && message.isStored)",
    '',
  ),
  mutant(
    'a promise is never sent if its record could not be written',
    'pipeline.ts',
    'if (isStored) for (const promise',
    'for (const promise',
  ),
  mutant(
    'a switchover waits until the successor has caught up',
    'failover/switchover.ts',
    "task.kind === 'switchover' && hasReached(state, leadership, task.held)",
    "task.kind === 'switchover'",
  ),
  mutant(
    'answers from before a pause do not finish a switchover',
    'failover/drive.ts',
    "if (state.now >= catchUpByMs(state, leadership)) return { kind: 'timeout' };",
    '',
  ),
  mutant(
    'servers are corrected only by a group state that a majority has',
    'repair/reconcile.ts',
    ' || !isConfirmed(state, groupState)',
    '',
  ),
  mutant(
    'heartbeats from before a server differed do not justify correcting it',
    'repair/reconcile.ts',
    'mayBeOutdated(state) && !isConfirmed(state, groupState, correction.afterSeq)',
    'false',
  ),
  mutant(
    'a master that comes back without its data is not the master',
    'detection/lost-data.ts',
    'if (lacksData(state, report)) return true;',
    'if (lacksData(state, report)) return false;',
  ),
  mutant(
    'a successor is compared with the highest position that any voter saw',
    'failover/after-election.ts',
    'highWaterMark = furthest(highWaterMark, vote.highWaterMark);',
    'highWaterMark = furthest(highWaterMark, null);',
  ),
  mutant(
    'a server that is missing too much is not promoted',
    'detection/selection.ts',
    'missingBytes(report, rules.highWaterMark) > rules.maxLagBytes',
    'missingBytes(report, rules.highWaterMark) < 0',
  ),
  mutant(
    'the server with the most data is promoted',
    'detection/selection.ts',
    'reachOf(b, latest) - reachOf(a, latest) ||',
    '0 * (reachOf(b, latest) - reachOf(a, latest)) ||',
  ),
  mutant(
    'a master that the others cannot reach gets no further promises',
    'consensus/heartbeat.ts',
    'groupState !== null && !isAbandoned(state, groupState.master)',
    'groupState !== null',
  ),
  mutant(
    'writes that only the old master has are saved before it follows another one',
    'repair/diverged-writes.ts',
    'if (isProvenPrefix(state, server, report, master)) return true;',
    'if (isProvenPrefix(state, server, report, master) || report !== null) return true;',
  ),
  mutant(
    'a group is founded by the local monitor of a writable master',
    'consensus/candidacy.ts',
    'return isLocalServer(state, master) || isUnattended(state, master);',
    'return isLocalServer(state, master) || isUnattended(state, master) || true;',
  ),
  mutant(
    'the founder arms the watchdog before the first lease',
    'fencing/guard.ts',
    'if (awaitsFirstLease(state)) {',
    'if (awaitsFirstLease(state) && state.now < 0) {',
  ),
  mutant(
    'a promoted server refuses writes until its local monitor has a lease',
    'failover/underway.ts',
    "state.config.lease === null || !isRuleOn(state.config, 'fence-before-promote')",
    'state.config !== null',
  ),
];
