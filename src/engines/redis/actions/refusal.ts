// The fence that `quorate-fence` applies for a monitor that is dead or hung.

import type { ServerId } from '../../../../sentinel/index.js';
import { splitAddress } from '../../../platform/endpoint/host-port.js';
import type { Resolving } from '../../../platform/endpoint/resolver.js';
import type { Refusal } from '../../contract/guard.js';
import { authArguments, type RedisAuth } from '../connection/greeting.js';
import { nameOnServer, type RenamedCommands } from '../connection/renamed.js';
import type { RedisTls } from '../connection/socket.js';
import type { Command } from '../connection/transaction.js';
import { commandsToSet, fenceOver, type WriteLimits } from '../limits/write-limits.js';
import { KILL_CLIENTS } from './fence.js';

export interface RefusalOptions extends Resolving {
  readonly auth: RedisAuth;
  readonly tls: RedisTls | null;
  readonly renamed?: RenamedCommands;
}

/**
 * A failed login changes nothing, so both passwords of a rotation are tried. Disconnecting the clients also disconnects
 * the monitor, which may have been stopped just before it sent an unfence.
 */
export function refusalOf(
  { auth, tls, renamed, resolver }: RefusalOptions,
  server: ServerId,
  { limits, processId }: { readonly limits: WriteLimits; readonly processId: number },
): Refusal {
  const { host, port } = splitAddress(server);
  const logins = (auth.passwords ?? [auth.password]).flatMap((password): Command[] => {
    const login = authArguments({ user: auth.user, password });
    return login === null ? [] : [['AUTH', ...login]];
  });
  const named = (commands: readonly Command[], isEssential: boolean) =>
    commands.map(([name, ...args]) => ({ words: [nameOnServer(name, renamed), ...args], isEssential }));
  return {
    processId,
    address: resolver?.localAddress() ?? host,
    port,
    tls: tls && { ...tls, name: tls.servername ?? host },
    commands: [
      ...named(logins, false),
      ...named(commandsToSet(fenceOver(limits)), true),
      ...named(KILL_CLIENTS, false),
    ],
  };
}
