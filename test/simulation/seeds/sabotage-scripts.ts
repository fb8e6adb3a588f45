// Chains of faults for the rules whose absence the lease and the watchdog hide in nearly all random worlds.

import { serverId } from '../../../sentinel/index.js';
import { watchCommits } from '../../../tools/simulator/checkers/acknowledged-writes.js';
import { watchLateActions } from '../../../tools/simulator/checkers/late-actions.js';
import { watchNeedlessFailovers } from '../../../tools/simulator/checkers/needless-failover.js';
import type { Observer } from '../../../tools/simulator/model/cluster.js';
import type { BreakableRule } from '../../../tools/simulator/model/rules.js';
import { startClients } from '../../../tools/simulator/world/clients.js';
import { startAgents } from '../../../tools/simulator/world/synchronous-replication.js';
import { LEASE_CHECKERS } from '../../kit/worlds/random-faults.js';
import { formedWorld } from '../../kit/worlds/world-steps.js';

type Rules = readonly BreakableRule[];

/** `play` runs a world without these rules, and `shows` is the checker that throws if the script's rule is among them. */
export const SCRIPTS = {
  'fence-before-lease-ends': { shows: 'writes-under-lease', play: cutWithoutWatchdog },
  'finds-master-down': { shows: 'needless-failover', play: hideMasterFromOneVoter },
  'latest-leader-acts': { shows: 'late-action', play: outrunRequest },
  'detach-witnesses': { shows: 'lost-commit', play: commitPastWatchdog },
} as const;

/** Only the monitor's own fence stops the clients that no watchdog covers, such as those on a Unix socket. */
function cutWithoutWatchdog(rules: Rules): void {
  const world = formedWorld({ sabotage: new Set(['watchdog', ...rules]), watch: LEASE_CHECKERS }, 3000);
  world.network.cut(5);
  world.run(5000);
}

/** The master goes on without its monitor, so no promise protects it. With a quorum of 1, one voter loses sight of it. */
function hideMasterFromOneVoter(rules: Rules): void {
  const settings = { quorum: 1, hasPowerFence: true };
  const watch = [watchNeedlessFailovers];
  const world = formedWorld(
    { monitors: 5, servers: 5, settings, watchdog: 'bypassed', sabotage: new Set(rules), watch },
    3000,
  );
  world.kill(5);
  world.run(3000);
  world.network.cut(5, [6]);
  world.run(5000);
}

/** Monitor 5 asks monitor 7 to repoint its server, and dies with the master. The request arrives after the failover. */
function outrunRequest(rules: Rules): void {
  let isAsked = false;
  const onEffect: Observer['onEffect'] = (_, effect) =>
    void (isAsked ||= effect.kind === 'send' && effect.message.kind === 'actionRequest');
  const watch = [watchLateActions, () => ({ onEffect })];
  const world = formedWorld({ settings: { actsFrom: 'own-host' }, sabotage: new Set(rules), watch });
  world.server(7).priority = 1;
  world.network.slowDown(5, 7, 1500);
  world.run(10_000);
  world.server(7).follow(serverId('10.0.0.99:6379'));
  world.runUntil('monitor 5 has asked', () => isAsked);
  world.killServer(5);
  world.kill(5);
  world.run(5000);
}

/** No monitor reaches the master, whose clients bypass the watchdog, but its replicas go on acknowledging commits. */
function commitPastWatchdog(rules: Rules): void {
  const settings = { acknowledgements: 1, actsFrom: 'own-host' } as const;
  const prepare = (made: Parameters<typeof startAgents>[0]) => startAgents(made, 1);
  const world = formedWorld({
    settings,
    watchdog: 'bypassed',
    sabotage: new Set(rules),
    watch: [watchCommits],
    prepare,
  });
  startClients(world, 20);
  // The witness hears late that it has a new master.
  world.network.slowDown(6, 7, 50);
  world.run(3000);
  world.kill(5);
  world.network.refuseConnections(5);
  world.runUntil('a new master', () => [6, 7].some((n) => world.server(n).isWritable));
  world.run(2000);
}
