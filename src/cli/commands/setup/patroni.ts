// `ts setup --from` with Patroni's file, and the `ts join` that follows it. Both take their usual course beside the
// paused Patroni, which answers the load balancers until the monitor can: docs/start/coming-from-patroni.md

import { resolve } from 'node:path';
import { withValue } from '../../../config/cluster/changes.js';
import { valueAt } from '../../../config/file/path.js';
import type { HostFile } from '../../../config/load.js';
import { vipManagers } from '../../../engines/postgres/setup/patroni-hold.js';
import { isPatroniFile, readPatroniFile } from '../../../engines/postgres/setup/patroni-file.js';
import { requireConvertible } from '../../../engines/postgres/setup/patroni-takeover.js';
import { joinAddress, splitGiven } from '../../../platform/endpoint/host-port.js';
import { isOwnAddress, ownInterfaces } from '../../../platform/endpoint/own-address.js';
import { AppError, errorMessage } from '../../../platform/errors.js';
import { editConfig } from '../../client/cluster-config.js';
import { retry } from '../../client/retry.js';
import { withMonitor } from '../../client/session.js';
import type { Io } from '../../terminal/io.js';
import { localPortOf, setupOf, type HostOptions } from './host.js';
import { localMonitorOf } from './invite.js';
import type { Progress } from './progress.js';

type FromOptions = HostOptions & { readonly from: string | undefined; readonly virtualAddress?: string | undefined };

/** Replaces a `--from` that names Patroni's file with the options that it stands for. Throws AppError E_SETUP. */
export function withPatroni<Options extends FromOptions>(options: Options): Options {
  if (options.from === undefined || !isPatroniFile(options.from)) return options;
  const file = readPatroniFile(resolve(options.from));
  requireConvertible(file);
  const [virtual] = options.virtualAddress?.split('/') ?? [];
  const [manager] = vipManagers();
  if (virtual !== undefined && manager !== undefined && !isOwnAddress(virtual, ownInterfaces())) {
    throw new AppError('E_SETUP', `${virtual} is not the address that ${manager.name} has put on this host`, {
      hint: "Nothing was changed. Run the command on the leader's host, with the address that its clients use.",
    });
  }
  return {
    ...options,
    from: undefined,
    supervisorFile: file.path,
    engine: 'postgres',
    group: options.group ?? file.values.scope.replaceAll(/[^\w.-]/g, '-'),
    address: options.address ?? splitGiven(file.values.postgresql.connect_address).host,
  };
}

interface Caller {
  readonly io: Io;
  readonly progress: Progress;
}

/** What remains to be done to the Patroni of this host, once the monitor finds its server ready. */
export async function planRetirement(caller: Caller, file: HostFile) {
  const { groups, address, patroniPorts = [] } = file.config;
  const plans = groups.map(async (group) => {
    const port = localPortOf(group, address);
    if (port === null || !patroniPorts.some((each) => each.group === group.name)) return [];
    const found = await (await setupOf(group.engine))?.find({ configFiles: [], known: [{ group, port }] });
    const { restrictions = [], retirement = [] } = found?.find((each) => each.port === port)?.predecessor ?? {};
    const listings = restrictions.map((key) => ({
      text: `list this server in ${key}`,
      apply: () => addTo(caller, file, [group.name, ...key.split('.')], joinAddress(address, port)),
    }));
    return [...listings, ...retirement];
  });
  return (await Promise.all(plans)).flat();
}

/** It is not undone, because the monitor is in charge by now. Throws AppError E_SETUP. */
export async function retirePatroni(caller: Caller, file: HostFile): Promise<void> {
  for (const { text, apply } of await planRetirement(caller, file)) {
    await apply().catch((cause: unknown) => {
      const hint = 'The monitor goes on, and Patroni must stay paused. Remove the cause, and repeat the command.';
      throw new AppError('E_SETUP', `cannot ${text}: ${errorMessage(cause)}`, { cause, hint });
    });
  }
}

/** `path` begins with the name of a group. */
function addTo({ io, progress }: Caller, file: HostFile, path: readonly string[], server: string): Promise<unknown> {
  const policy = { codes: ['E_BUSY', 'E_NOT_READY', 'E_NO_QUORUM'], timeoutMs: progress.timeoutMs } as const;
  return retry(io, policy, () =>
    withMonitor(io, localMonitorOf(file), (client) =>
      editConfig(
        client,
        ({ configuration }) => {
          const group = configuration.groups.find(({ name }) => name === path[0]);
          const servers = new Set([valueAt(group, path.slice(1)) ?? [], server].flat());
          return { configuration: withValue(configuration, ['groups', ...path], [...servers]) };
        },
        { reason: "a tag of Patroni's member", force: true },
      ),
    ),
  );
}
