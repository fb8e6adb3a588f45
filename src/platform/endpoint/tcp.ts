// Opens TCP connections and ports, behind an interface so that the simulator can carry them in memory.

import { connect, type Server, type Socket, type TcpNetConnectOpts } from 'node:net';

export interface Tcp {
  /** The socket emits `connect` or `error` later, like that of `net.connect`. */
  readonly connect: (target: TcpNetConnectOpts) => Socket;
  /** Rejects with the error of the system call. The server emits `connection` for each client until it is closed. */
  listen(server: Server, address: { readonly host: string; readonly port: number }): Promise<void>;
}

export const nodeTcp: Tcp = {
  connect: (target) => connect(target),
  listen: (server, address) =>
    new Promise((resolve, reject) => {
      const settle = (error?: Error): void => {
        server.off('error', settle).off('listening', settle);
        if (error === undefined) resolve();
        else reject(error);
      };
      server.on('error', settle).on('listening', settle).listen(address);
    }),
};
