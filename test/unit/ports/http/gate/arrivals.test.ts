import { Socket } from 'node:net';
import { expect } from 'chai';
import { createArrivals } from '../../../../../src/ports/http/gate/arrivals.js';
import { createManualTimers } from '../../../../kit/manual-timers.js';

describe('new HTTP connections', () => {
  function arrive(count: number) {
    const timers = createManualTimers();
    const sockets = Array.from({ length: count }, () => new Socket());
    const admitted: (readonly [place: number, bytes: string | undefined])[] = [];
    const admit = (socket: Socket, bytes: Buffer | null) =>
      void admitted.push([sockets.indexOf(socket), bytes?.toString()]);
    const arrivals = createArrivals({ answers: { find: () => null }, timers, admit });
    for (const socket of sockets) arrivals.add(socket);
    return { timers, sockets, admitted, arrivals };
  }

  it('are admitted once: with their first bytes, or soon without any, but not if they are closed', () => {
    const { timers, sockets, admitted } = arrive(3);
    for (const text of ['GET', ' /']) sockets[1]?.emit('data', Buffer.from(text));
    sockets[2]?.destroy();
    timers.advance(250);
    expect(admitted).to.deep.equal([
      [1, 'GET'],
      [0, undefined],
    ]);
  });

  it('cannot avoid the limits for clients by silence, and end with the port', () => {
    const { sockets, admitted, arrivals } = arrive(100);
    expect(admitted).to.have.length(84);
    arrivals.close();
    expect(sockets.filter(({ destroyed }) => destroyed)).to.have.length(16);
  });
});
