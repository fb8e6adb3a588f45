import type { ServerId } from '../../../sentinel/index.js';
import { splitAddress } from '../../platform/endpoint/host-port.js';
import type { LineCoprocess } from '../../platform/processes/coprocess.js';
import { uptimeAfter } from '../../platform/processes/uptime.js';
import { isOwnAddress, ownInterfaces } from '../../platform/endpoint/own-address.js';
import { outcomeOf, skipped, type FenceOutcome } from './method.js';

/** The process of one server, where it runs on this host. */
export interface ServerProcess {
  /** Remembers the PID that the server has just reported. */
  learn(processId: number): void;
  /**
   * Kills the process and waits until it is gone. It must certainly be that server: the PID still belongs to the
   * process that was learnt, and this process holds the socket that listens at the server's address on this host.
   */
  stop(timeoutMs: number): Promise<FenceOutcome>;
}

/** The program keeps the limit itself. Its answer may arrive this much later. */
const ANSWER_MS = 20;

/** Opens the program `quorate-process` for a server of this host, and remembers the PID from the latest connection. */
export function createServerProcess(server: ServerId, open: (() => LineCoprocess) | null): ServerProcess {
  const { host } = splitAddress(server);
  const program = isOwnAddress(host, ownInterfaces()) ? (open?.() ?? null) : null;
  let known = 0;
  return {
    learn: (processId) => void (known = processId > 1 ? processId : 0),
    stop: async (timeoutMs) => {
      if (program === null) return skipped('it is not on this host');
      return outcomeOf(await program.ask(`stop ${server} ${known} ${uptimeAfter(timeoutMs)}`, timeoutMs + ANSWER_MS));
    },
  };
}
