// The `lost` commands manage diverged writes: those that a former master accepted but its successor never received.

import { AppError, EXIT } from '../../platform/errors.js';
import { withAllMonitors } from '../client/all-monitors.js';
import type { Io } from '../terminal/io.js';
import { findDivergence, findDivergences } from '../client/divergences.js';
import { withMonitor, type ChangeOptions } from '../client/session.js';
import { groupPath, fetchGroups, resolveGroup } from '../client/requests.js';
import { doneDocumentSchema } from '../../api/change.js';
import { renderJson, renderDone } from '../terminal/json-output.js';
import { styleOf } from '../terminal/style.js';
import { renderLostTable, renderLostDetail } from '../tables/lost-table.js';
import { printable } from '../../platform/values/printable.js';
import { defineCommand, DRY_RUN, GROUP, JSON_OUTPUT, YES, type Family, type OptionsOf } from './definition.js';
import { findServer } from '../../api/find-server.js';

const DISCARD_OPTIONS = { ...GROUP, ...YES, ...DRY_RUN, ...JSON_OUTPUT };

export const LOST: Family = {
  name: 'lost',
  summary: 'inspect or delete the diverged writes of former masters',
  commands: [
    defineCommand({
      name: 'lost list',
      summary: 'list the diverged writes saved on all hosts',
      example: 'lost list',
      options: { ...GROUP, ...JSON_OUTPUT },
      async run(io, options) {
        const { found, unreachable } = await findDivergences(io, options);
        if (options.json === true) {
          io.stdout.write(
            renderJson({ lost: found.map(({ monitor, entry }) => ({ monitor, ...entry })), unreachable }),
          );
        } else {
          io.stdout.write(renderLostTable(found, styleOf(io, options)));
          for (const { monitor, reason } of unreachable)
            io.stderr.write(`${printable(`${monitor} may have more: ${reason}`)}\n`);
        }
        return unreachable.length === 0 ? EXIT.ok : EXIT.degraded;
      },
    }),
    defineCommand({
      name: 'lost show',
      args: '<id>',
      summary: 'show one set of diverged writes in detail',
      example: 'lost show 20270115T080000000Z-10.0.0.5-6379',
      options: {
        ...GROUP,
        ...JSON_OUTPUT,
        '--sql': 'print the rows as SQL; run on the host that stores them',
        '--csv <table>': 'print the rows of this table as CSV',
      },
      completes: 'divergences',
      async run(io, options, id) {
        if (options.sql === true || options.csv !== undefined)
          return (await import('./host/lost-rows.js')).printLostRows(io, id, options);
        const { monitor, entry } = await findDivergence(io, options, id);
        io.stdout.write(options.json === true ? renderJson({ monitor, ...entry }) : renderLostDetail(monitor, entry));
        return EXIT.ok;
      },
    }),
    defineCommand({
      name: 'lost drop',
      args: '<id>',
      summary: 'delete saved writes before they expire',
      example: 'lost drop 20270115T080000000Z-10.0.0.5-6379',
      options: { ...GROUP, ...DRY_RUN, ...JSON_OUTPUT },
      completes: 'divergences',
      async run(io, options, id) {
        const { monitor, entry } = await findDivergence(io, options, id);
        if (options.dryRun === true) {
          io.stdout.write(renderDone(`${id} would be deleted from ${monitor}.`, options));
          return EXIT.ok;
        }
        const responses = await withAllMonitors(io, { ...options, group: entry.group }, async (client) => {
          if (client.monitor.host !== monitor) return null;
          const path = `${groupPath(entry.group)}/lost/${encodeURIComponent(id)}/drop`;
          return client.change('POST', path, { body: {}, read: doneDocumentSchema });
        });
        for (const { response } of responses) {
          if (response instanceof AppError) throw response;
          if (response !== null) io.stdout.write(renderDone(response.text, options));
        }
        return EXIT.ok;
      },
    }),
    defineCommand({
      name: 'lost discard',
      args: '<address>',
      summary: 'discard diverged writes that could not be saved',
      example: 'lost discard 10.0.0.5 --yes',
      options: DISCARD_OPTIONS,
      completes: 'servers',
      run: discard,
    }),
  ],
};

/** Lets a server follow the master although its diverged writes could not be saved. */
export async function discard(
  io: Io,
  options: Partial<OptionsOf<typeof DISCARD_OPTIONS>>,
  server: string,
): Promise<number> {
  if (options.dryRun === true) return previewDiscard(io, options, server);
  if (options.yes !== true) {
    throw new AppError('E_UNCONFIRMED', `writes that only ${server} holds would be destroyed`, {
      hint: `To confirm: ts lost discard ${server} --yes`,
    });
  }
  const group = await withMonitor(io, options, (client) => resolveGroup(client, options.group));
  const responses = await withAllMonitors(io, { ...options, group }, (client) =>
    client.change('POST', `${groupPath(group)}/lost/discard`, { body: { server }, read: doneDocumentSchema }),
  );
  const failures = responses.flatMap(({ response }) => (response instanceof AppError ? response : []));
  const texts = responses.flatMap(({ response }) => (response instanceof AppError ? [] : response.text));
  const worst = failures.find(({ code }) => code !== 'E_NO_DIVERGED_WRITES') ?? failures[0];
  if (failures.length === responses.length && worst !== undefined) throw worst;
  io.stdout.write(renderDone(texts.join('\n'), options));
  return EXIT.ok;
}

async function previewDiscard(io: Io, options: ChangeOptions, address: string): Promise<number> {
  const { server } = findServer(
    await withMonitor(io, options, (client) => fetchGroups(client, options.group)),
    address,
  );
  if (server.status.kind !== 'diverged-writes-not-saved')
    throw new AppError('E_NO_DIVERGED_WRITES', `${address} has no unsaved diverged writes`);
  io.stdout.write(
    renderDone(`The diverged writes on ${address} would be destroyed, and it would follow the master.`, options),
  );
  return EXIT.ok;
}
