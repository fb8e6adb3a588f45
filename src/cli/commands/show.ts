// The `show` commands: read-only views of the current state.

import { EXIT, AppError } from '../../platform/errors.js';
import { withMonitor, type ShowOptions } from '../client/session.js';
import {
  resolveGroupNames,
  fetchNotifications,
  fetchGroups,
  fetchVirtualAddresses,
  fetchGroupList,
} from '../client/requests.js';
import {
  renderChannelTables,
  renderPauses,
  renderGroupTable,
  renderLeaseTables,
  renderMonitorTables,
} from '../tables/group-tables.js';
import type { Io } from '../terminal/io.js';
import { renderJson } from '../terminal/json-output.js';
import { styleOf } from '../terminal/style.js';
import { joinAddress, splitAddress } from '../../platform/endpoint/host-port.js';
import type { VirtualAddressesDocument } from '../../api/virtual-addresses.js';
import { renderVirtualAddressTable, virtualAddressViews } from '../tables/virtual-address-table.js';
import type { GroupSummary } from '../../api/group.js';
import { exitCodeOf } from '../terminal/exit-code.js';
import { findServer, type Found } from '../../api/find-server.js';
import { renderServerDetail, renderServerTables } from '../tables/server-table.js';
import { defineCommand, GROUP, JSON_OUTPUT, type Family } from './definition.js';

export const SHOW: Family = {
  name: 'show',
  summary: 'show servers, groups, monitors, leases and more',
  commands: [
    defineCommand({
      name: 'show server',
      args: '[address]',
      summary: 'show masters and replicas, or one server in detail',
      example: 'show server 10.0.0.7',
      options: { ...GROUP, '--wide': 'include the replication lag', ...JSON_OUTPUT },
      completes: 'servers',
      async run(io, options, address) {
        const groups = await withMonitor(io, options, (client) => fetchGroups(client, options.group));
        if (address !== undefined) return showOne(io, findServer(groups, address), options);
        const style = { ...styleOf(io, options), isWide: options.wide === true };
        io.stdout.write(options.json === true ? renderJson({ groups }) : renderServerTables(groups, style));
        return exitCodeOf(groups.map(({ state }) => state));
      },
    }),
    defineCommand({
      name: 'show group',
      summary: 'show the state of each group',
      example: 'show group',
      options: { ...GROUP, ...JSON_OUTPUT },
      async run(io, options) {
        const all = await withMonitor(io, options, fetchGroupList);
        const groups = all.filter(({ group }) => options.group === undefined || group === options.group);
        if (groups.length === 0 && options.group !== undefined) {
          throw new AppError('E_UNKNOWN_GROUP', `there is no group "${options.group}"`, {
            hint: `The groups are ${all.map(({ group }) => group).join(', ')}.`,
          });
        }
        io.stdout.write(
          options.json === true ? renderJson({ groups }) : renderGroupTable(groups, styleOf(io, options)),
        );
        if (options.json !== true) await showPauses(io, options, groups);
        return exitCodeOf(groups.map(({ state }) => state));
      },
    }),
    defineCommand({
      name: 'show monitor',
      summary: 'show which monitors are live and how they voted',
      example: 'show monitor --json',
      options: { ...GROUP, ...JSON_OUTPUT },
      async run(io, options) {
        const groups = await withMonitor(io, options, (client) => fetchGroups(client, options.group));
        const content = {
          groups: groups.map(({ group, state, monitors, responder }) => ({ group, state, monitors, responder })),
        };
        io.stdout.write(
          options.json === true
            ? renderJson(content)
            : renderMonitorTables(groups, styleOf(io, options)) + renderPauses(groups),
        );
        return exitCodeOf(groups.map(({ state }) => state));
      },
    }),
    defineCommand({
      name: 'show lease',
      summary: "show the master's lease and who granted it",
      example: 'show lease',
      options: { ...GROUP, ...JSON_OUTPUT },
      async run(io, options) {
        const groups = await withMonitor(io, options, (client) => fetchGroups(client, options.group));
        const content = {
          groups: groups.map(({ group, state, master, lease, responder }) => ({
            group,
            state,
            master,
            lease,
            responder,
          })),
        };
        io.stdout.write(
          options.json === true
            ? renderJson(content)
            : renderLeaseTables(groups, styleOf(io, options)) + renderPauses(groups),
        );
        return exitCodeOf(groups.map(({ state }) => state));
      },
    }),
    defineCommand({
      name: 'show address',
      summary: 'show which hosts hold the virtual addresses',
      example: 'show address',
      options: { ...GROUP, ...JSON_OUTPUT },
      async run(io, options) {
        const { groups, port } = await withMonitor(io, options, async (client) => ({
          groups: await fetchGroups(client, options.group),
          port: client.monitor.port,
        }));
        const views = await Promise.all(
          groups.map(async ({ group, monitors, servers }) => {
            const names = monitors.map(({ monitor }) => monitor);
            const answers = await Promise.all(
              names.map((name) => fetchAddressesFrom(io, { ...options, group, name, port })),
            );
            const known = answers.filter((answer) => answer !== null);
            if (known.length === 0) throw unreachable(group, port);
            const silent = names.filter((_, index) => answers[index] === null);
            return virtualAddressViews({ answers: known, silent, servers: servers.map(({ server }) => server) });
          }),
        );
        const all = views.flat();
        io.stdout.write(
          options.json === true
            ? renderJson({ addresses: all })
            : renderVirtualAddressTable(all, styleOf(io, options)) + renderPauses(groups),
        );
        return all.every((view) => view.is_ok) ? EXIT.ok : EXIT.degraded;
      },
    }),
    defineCommand({
      name: 'show notifications',
      summary: 'show the delivery status of each channel',
      example: 'show notifications',
      options: { ...GROUP, ...JSON_OUTPUT },
      async run(io, options) {
        const groups = await withMonitor(io, options, async (client) => {
          const names = await resolveGroupNames(client, options.group);
          return Promise.all(names.map((group) => fetchNotifications(client, group)));
        });
        io.stdout.write(
          options.json === true ? renderJson({ groups }) : renderChannelTables(groups, styleOf(io, options)),
        );
        const isHealthy = groups.every(({ channels }) => channels.every(({ problem }) => problem === null));
        return isHealthy ? EXIT.ok : EXIT.degraded;
      },
    }),
  ],
};

interface Query extends ShowOptions {
  readonly group: string;
  readonly name: string;
  readonly port: number;
}

/** Returns null if the monitor is unreachable. */
async function fetchAddressesFrom(
  io: Io,
  { group, name, port, ...options }: Query,
): Promise<VirtualAddressesDocument | null> {
  const monitor = [joinAddress(splitAddress(name).host, port)];
  try {
    return await withMonitor(io, { ...options, monitor }, (client) => fetchVirtualAddresses(client, group));
  } catch (error) {
    if (error instanceof AppError && error.code === 'E_UNREACHABLE') return null;
    throw error;
  }
}

function unreachable(group: string, port: number): AppError {
  return new AppError('E_UNREACHABLE', `no monitor of ${group} responds on port ${port}`, {
    hint: 'All monitors must have the same http_port.',
  });
}

/** A paused group is never `ok`, so healthy groups need no request. */
async function showPauses(io: Io, options: ShowOptions, groups: readonly GroupSummary[]): Promise<void> {
  const unhealthy = groups.filter(({ state }) => state !== 'ok');
  if (unhealthy.length === 0) return;
  const documents = await withMonitor(io, options, async (client) => {
    const answers = [];
    for (const { group } of unhealthy) answers.push(...(await fetchGroups(client, group)));
    return answers;
  });
  io.stdout.write(renderPauses(documents));
}

function showOne(io: Io, { group, server }: Found, options: ShowOptions): number {
  const content = { group: group.group, state: group.state, server };
  io.stdout.write(
    options.json === true ? renderJson(content) : renderServerDetail(group, server, styleOf(io, options)),
  );
  return exitCodeOf([group.state]);
}
