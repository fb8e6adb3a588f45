import { EXIT } from '../../../platform/errors.js';
import { parseAddress } from '../../../platform/endpoint/host-port.js';
import type { Io } from '../../terminal/io.js';
import { renderDone } from '../../terminal/json-output.js';
import type { ShowOptions } from '../../client/options.js';
import { askAddMember, askOnlyGroup } from '../../client/questions.js';
import { askMonitors } from '../../client/session.js';

/** `ts add host ADDRESS`, `ts add arbiter ADDRESS`: adds a host to the group, with its server or without one. */
export async function addMember(
  io: Io,
  kind: 'host' | 'arbiter',
  { address, options }: { readonly address: string; readonly options: ShowOptions },
): Promise<number> {
  parseAddress(address);
  const text = await askMonitors(io, options, async (client) =>
    askAddMember(client, await askOnlyGroup(client, options.group), { [kind]: address }),
  );
  io.stdout.write(renderDone(text, options));
  return EXIT.ok;
}
