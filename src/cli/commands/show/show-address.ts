import { joinAddress, splitAddress } from '../../../platform/endpoint/host-port.js';
import { AppError, EXIT } from '../../../platform/errors.js';
import type { VirtualAddressesDocument } from '../../../api/virtual-addresses.js';
import { renderVirtualAddressTable, virtualAddressViews } from '../../tables/virtual-address-table.js';
import { renderPauses } from '../../tables/pause-lines.js';
import type { Io } from '../../terminal/io.js';
import { renderJson } from '../../terminal/json-output.js';
import { styleOf } from '../../terminal/style.js';
import type { ShowOptions } from '../../client/options.js';
import { askGroups, askVirtualAddresses } from '../../client/questions.js';
import { askMonitors } from '../../client/session.js';

/** `ts show address`: where the virtual addresses should be, and where they are, according to every host. */
export async function showAddress(io: Io, options: ShowOptions): Promise<number> {
  const { groups, port } = await askMonitors(io, options, async (client) => ({
    groups: await askGroups(client, options.group),
    port: client.monitor.port,
  }));
  const views = await Promise.all(
    groups.map(async ({ group, monitors, servers }) => {
      const names = monitors.map(({ monitor }) => monitor);
      const answers = await Promise.all(names.map((name) => askOne(io, { ...options, group, name, port })));
      const known = answers.filter((answer) => answer !== null);
      if (known.length === 0) throw nobodyAnswers(group, port);
      const silent = names.filter((_, place) => answers[place] === null);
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
}

interface Question extends ShowOptions {
  readonly group: string;
  readonly name: string;
  readonly port: number;
}

/** Null where the monitor does not answer. */
async function askOne(io: Io, { group, name, port, ...options }: Question): Promise<VirtualAddressesDocument | null> {
  const monitor = [joinAddress(splitAddress(name).host, port)];
  try {
    return await askMonitors(io, { ...options, monitor }, (client) => askVirtualAddresses(client, group));
  } catch (error) {
    if (error instanceof AppError && error.code === 'E_UNREACHABLE') return null;
    throw error;
  }
}

function nobodyAnswers(group: string, port: number): AppError {
  return new AppError('E_UNREACHABLE', `no monitor of ${group} answers on port ${port}`, {
    hint: 'All monitors must have the same http_port.',
  });
}
