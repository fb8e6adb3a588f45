// Chooses the guard of a group's local server: the agent of its engine if there is one, and otherwise `quorate-fence`.

import { dirname, join } from 'node:path';
import type { ServerId } from '../../sentinel/index.js';
import type { MonitorConfig } from '../config/config.js';
import type { Engine } from '../engines/contract/engine.js';
import { GuardProgram } from '../host/fence/guard-program.js';
import { GuardLink } from '../host/fence/guard/guard-link.js';
import { GUARD_SOCKET } from '../host/fence/guard/protocol.js';
import { splitAddress } from '../platform/endpoint/host-port.js';
import { listenerOf, type Resolver, type ThisHost } from '../platform/endpoint/resolver.js';
import type { Environment } from './environment.js';

export interface GuardsOptions extends Pick<Environment, 'timers' | 'guardSocket'> {
  readonly resolver: Resolver;
  readonly file: () => MonitorConfig;
}

type GuardedEngine = Pick<Engine, 'guard' | 'refusalOf'>;

export class Guards {
  readonly #options: GuardsOptions;
  readonly #self: ThisHost;
  readonly #link: GuardLink;

  constructor(options: GuardsOptions) {
    const { timers, guardSocket, file, resolver } = options;
    const socket = guardSocket ?? join(dirname(file().stateFile), GUARD_SOCKET);
    this.#options = options;
    this.#self = resolver.self;
    this.#link = new GuardLink({ socket, isExternal: guardSocket !== undefined, timers });
  }

  /** An agent runs anyway and also stops the clients of a Unix socket, so it is used beside the packet filter too. */
  programsOf({ guard, refusalOf }: GuardedEngine, hasPacketFilter: boolean): readonly GuardProgram[] {
    const { timers } = this.#options;
    if (guard !== undefined) return [new GuardProgram(() => guard, timers)];
    if (refusalOf === undefined || hasPacketFilter) return [];
    const guardOf = (server: ServerId) => this.#link.guardOf(listenerOf(server, this.#self), () => refusalOf(server));
    return [new GuardProgram(guardOf, timers)];
  }

  /** Ends a deadline that nothing will renew. Resolves with the reason if the guard may still be armed. */
  async disarm({ guard, refusalOf }: GuardedEngine, servers: readonly ServerId[]): Promise<string | null> {
    const server = servers.find((each) => splitAddress(each).host === this.#self.address);
    if (server === undefined) return null;
    if (guard !== undefined) return guard.arm(null, () => undefined);
    return refusalOf === undefined ? null : this.#link.forget(listenerOf(server, this.#self));
  }
}
