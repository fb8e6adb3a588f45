import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { expect } from 'chai';
import { createSyslog } from '../../../../../src/events/notifications/channels/syslog.js';
import { NEW_MASTER } from './messages.js';

describe('a syslog server', () => {
  for (const [family, host, shown] of [
    ['udp4', '127.0.0.1', '127.0.0.1'],
    ['udp6', '::1', '[::1]'],
  ] as const) {
    it(`receives each event as one line at ${shown}`, async () => {
      const socket = createSocket(family);
      socket.bind(0, host);
      await once(socket, 'listening');
      const syslog = createSyslog({ url: `udp://${shown}:${socket.address().port}`, hostName: 'ts01' });
      const received = once(socket, 'message');
      await syslog.send([NEW_MASTER]);
      const [line] = (await received) as [Buffer];
      socket.close();
      expect(line.toString()).to.equal(
        '<29>1 1970-01-01T00:00:00.005Z ts01 quorate - master-changed - g: 10.0.0.6:6379 is now the master, replacing 10.0.0.5:6379',
      );
    });
  }
});
