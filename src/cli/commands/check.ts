// The `check` commands: diagnostics whose exit code is their verdict.

import { AppError, EXIT } from '../../platform/errors.js';
import { withMonitor } from '../client/session.js';
import { resolveGroupNames, testNotifications, fetchGroups } from '../client/requests.js';
import { printable } from '../../platform/values/printable.js';
import { hasSoleVoter, type GroupDocument } from '../../api/group.js';
import { defineCommand, GROUP, JSON_OUTPUT, type Family } from './definition.js';
import { renderJson } from '../terminal/json-output.js';

export const CHECK: Family = {
  name: 'check',
  summary: 'check the configuration, the cluster, client access and more',
  commands: [
    defineCommand({
      name: 'check quorum',
      summary: 'check that enough monitors can vote for a failover',
      example: 'check quorum',
      options: { ...GROUP, '--local': "check only that this host's monitor votes", ...JSON_OUTPUT },
      async run(io, options) {
        if (options.local === true) return (await import('./cluster/check-vote.js')).checkVote(io, options);
        const groups = await withMonitor(io, options, (client) => fetchGroups(client, options.group));
        const results = groups.map((each) => ({
          group: each.group,
          has_quorum: each.has_quorum,
          voting: countVoting(each),
          text: verdict(each),
        }));
        if (options.json === true) io.stdout.write(renderJson({ groups: results }));
        else for (const group of groups) io.stdout.write(`${printable(verdict(group))}\n`);
        return Math.max(EXIT.ok, ...groups.map(exitCodeOfQuorum));
      },
    }),
    defineCommand({
      name: 'check config',
      args: '[file]',
      summary: 'validate a configuration and check this host',
      example: 'check config /etc/quorate/quorate.yaml',
      options: { '--offline': 'validate the file only; skip the host checks', ...JSON_OUTPUT },
      completes: 'files',
      async run(io, options, file) {
        const { checkConfig } = await import('./host/check-config.js');
        const { localConfigFile } = await import('./host/local-config.js');
        return checkConfig(io, file ?? localConfigFile(io, options), options);
      },
    }),
    defineCommand({
      name: 'check cluster',
      summary: 'check every host and the links between them',
      example: 'check cluster',
      options: { '--firewall <name>': 'only print rules for nftables, ufw or firewalld', ...GROUP, ...JSON_OUTPUT },
      run: async (io, options) => (await import('./cluster/check-cluster.js')).checkCluster(io, options),
    }),
    defineCommand({
      name: 'check access',
      args: '<address>',
      summary: 'check that an address routes clients to the master',
      example: 'check access 10.0.0.20:5000',
      options: { ...GROUP, ...JSON_OUTPUT },
      run: async (io, options, address) =>
        (await import('./cluster/check-access.js')).checkAccess(io, address, options),
    }),
    defineCommand({
      name: 'check replication',
      summary: 'check that a write reaches all PostgreSQL standbys',
      example: 'check replication',
      options: { ...GROUP, ...JSON_OUTPUT },
      run: async (io, options) => (await import('./host/check-replication.js')).checkReplication(io, options),
    }),
    defineCommand({
      name: 'check notifications',
      summary: 'send a test event on every channel',
      example: 'check notifications',
      options: { ...GROUP, ...JSON_OUTPUT },
      async run(io, options) {
        const { monitor, tests } = await withMonitor(io, options, async (client) => {
          const [group = ''] = await resolveGroupNames(client, options.group);
          return testNotifications(client, group);
        });
        if (tests.length === 0) {
          throw new AppError('E_USAGE', `${monitor} has no notification receivers`, {
            hint: 'To add one, see docs/guides/notifications.md',
          });
        }
        const lines = tests.map(({ channel, problem }) => {
          const result = problem === null ? `${monitor} sent a test event` : `${monitor} cannot send: ${problem}`;
          return `${printable(`${channel}: ${result}`)}\n`;
        });
        io.stdout.write(options.json === true ? renderJson({ monitor, tests }) : lines.join(''));
        return tests.every(({ problem }) => problem === null) ? EXIT.ok : EXIT.degraded;
      },
    }),
  ],
};

function verdict(group: GroupDocument): string {
  const live = countVoting(group);
  const needed = Math.max(group.majority, group.quorum);
  const counts = `${live} of ${group.monitors.length} monitors vote, ${needed} needed`;
  if (!group.has_quorum) return `${group.group}: no quorum: ${counts}; failover is not possible`;
  if (hasSoleVoter(group)) return `${group.group}: quorum, as long as the monitor of the fixed master runs: ${counts}`;
  const spare = live - needed;
  if (spare <= 0) return `${group.group}: quorum, but no further monitor may fail: ${counts}`;
  return `${group.group}: quorum, and ${spare} more ${spare === 1 ? 'monitor' : 'monitors'} may fail: ${counts}`;
}

function exitCodeOfQuorum(group: GroupDocument): number {
  if (!group.has_quorum) return EXIT.noQuorum;
  return countVoting(group) < group.monitors.length ? EXIT.degraded : EXIT.ok;
}

function countVoting({ monitors }: GroupDocument): number {
  return monitors.filter(({ is_live, muted }) => is_live && muted === null).length;
}
