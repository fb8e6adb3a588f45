import { EXIT } from '../../../platform/errors.js';
import { parseAddress } from '../../../platform/endpoint/host-port.js';
import type { Io } from '../../terminal/io.js';
import { renderDone } from '../../terminal/json-output.js';
import type { ShowOptions } from '../../client/options.js';
import { askOnlyGroup, askRemoveMember } from '../../client/questions.js';
import { askMonitors } from '../../client/session.js';

/** `ts remove host ADDRESS`: removes a host, with its monitor and its server, from the group. */
export async function removeHost(io: Io, address: string, options: ShowOptions): Promise<number> {
  parseAddress(address);
  const text = await askMonitors(io, options, async (client) =>
    askRemoveMember(client, await askOnlyGroup(client, options.group), address),
  );
  io.stdout.write(renderDone(text, options));
  return EXIT.ok;
}
