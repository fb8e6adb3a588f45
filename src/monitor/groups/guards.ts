// Chooses the guard of a group's local server: the agent of its engine if there is one, and otherwise `quorate-fence`.

import { dirname, join } from 'node:path';
import type { ServerId } from '../../../sentinel/index.js';
import type { MonitorConfig } from '../../config/config.js';
import type { Engine } from '../../engines/contract/engine.js';
import { GuardProgram } from '../../host/fence/guard-program.js';
import { GuardLink } from '../../host/fence/guard/guard-link.js';
import { GUARD_SOCKET } from '../../host/fence/guard/protocol.js';
import { splitAddress } from '../../platform/endpoint/host-port.js';
import { listenerOf, type Resolver, type ThisHost } from '../../platform/endpoint/resolver.js';
import type { Environment } from '../host/environment.js';

export interface GuardsOptions extends Pick<Environment, 'timers' | 'guardSocket'> {
  readonly resolver: Resolver;
  readonly file: () => MonitorConfig;
}

type GuardedEngine = Pick<Engine, 'guard' | 'refusalOf' | 'onOtherListener'>;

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

  /**
   * Calls `add` at most once, as soon as the local server needs a guard: when a client could reach it past the packet
   * filter. An agent runs anyway. `quorate-fence` costs a process, and a request for each renewal of each group.
   */
  provide(engine: GuardedEngine, hasPacketFilter: boolean, add: (program: GuardProgram) => void): void {
    const [{ guard, refusalOf, onOtherListener }, { timers }] = [engine, this.#options];
    if (guard !== undefined) return add(new GuardProgram(() => guard, timers));
    if (refusalOf === undefined) return;
    const guardOf = (server: ServerId) => this.#link.guardOf(listenerOf(server, this.#self), () => refusalOf(server));
    if (!hasPacketFilter) return add(new GuardProgram(guardOf, timers));
    let isAdded = false;
    onOtherListener?.((server) => {
      if (isAdded || splitAddress(server).host !== this.#self.address) return;
      isAdded = true;
      add(new GuardProgram(guardOf, timers));
    });
  }

  /** Ends a deadline that nothing will renew. Resolves with the reason if the guard may still be armed. */
  async disarm({ guard, refusalOf }: GuardedEngine, servers: readonly ServerId[]): Promise<string | null> {
    const server = servers.find((each) => splitAddress(each).host === this.#self.address);
    if (server === undefined) return null;
    if (guard !== undefined) return guard.arm(null, () => undefined);
    return refusalOf === undefined ? null : this.#link.forget(listenerOf(server, this.#self));
  }
}
