// Tests replication end to end with a real write.

import { serverId } from '../../../../sentinel/index.js';
import type { GroupConfig } from '../../../config/config.js';
import { joinAddress } from '../../../platform/endpoint/host-port.js';
import type { Resolver } from '../../../platform/endpoint/resolver.js';
import type { VerifyStep } from '../../../engines/contract/engine-kind.js';
import { engineOf } from '../../../engines/registry.js';
import { AppError, EXIT } from '../../../platform/errors.js';
import { systemTimers } from '../../../platform/timers.js';
import { printable } from '../../../platform/values/printable.js';
import { withMonitor, type ShowOptions } from '../../client/session.js';
import { fetchGroups } from '../../client/requests.js';
import type { Io } from '../../terminal/io.js';
import { renderJson } from '../../terminal/json-output.js';
import { groupsNamed } from './local-config.js';
import { readRunningConfig } from './running-config.js';
import { withAddresses } from './with-addresses.js';

/** Writes a marker on each group's master, using the credentials in the local configuration. */
export async function checkReplication(io: Io, options: ShowOptions): Promise<number> {
  const config = await readRunningConfig(io, options);
  const groups = groupsNamed(config.groups, options.group).filter((group) => verifierOf(group) !== undefined);
  if (groups.length === 0) {
    throw new AppError('E_USAGE', 'only groups with engine: postgres can be verified', {
      hint: 'For other groups try: ts check cluster',
    });
  }
  const steps: (VerifyStep & { readonly group: string })[] = [];
  for (const group of groups) {
    const found = await withAddresses(config, (resolver) => stepsOf(io, options, group, resolver));
    steps.push(...found.map((step) => ({ group: group.name, ...step })));
  }
  const lines = steps.map(({ group, server, claim, problem }) =>
    printable(
      problem === null ? `PASS  ${group}: ${server} ${claim}` : `FAIL  ${group}: ${server} ${claim}: ${problem}`,
    ),
  );
  io.stdout.write(options.json === true ? renderJson({ steps }) : `${lines.join('\n')}\n`);
  return steps.every(({ problem }) => problem === null) ? EXIT.ok : EXIT.degraded;
}

function verifierOf({ engine, isWatched }: GroupConfig) {
  const kind = engineOf(engine);
  return kind.elects === 'monitors' && !isWatched ? kind.verify : undefined;
}

async function stepsOf(
  io: Io,
  options: ShowOptions,
  group: GroupConfig,
  resolver: Resolver,
): Promise<readonly VerifyStep[]> {
  const [document] = await withMonitor(io, options, (client) => fetchGroups(client, group.name));
  const withRole = (role: string) =>
    (document?.servers ?? [])
      .filter((each) => each.role === role)
      .map(({ host, port }) => serverId(joinAddress(host, port)));
  const [master] = withRole('master');
  if (master === undefined)
    throw new AppError('E_NO_MASTER', `group ${group.name} has no master`, { hint: 'See ts show server.' });
  return (
    (await verifierOf(group)?.(group, {
      master,
      replicas: withRole('replica'),
      timers: io.timers ?? systemTimers,
      resolver,
    })) ?? []
  );
}
