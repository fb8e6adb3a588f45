import { expect } from 'chai';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { PORTS, requireFreePorts } from '../../../../tools/local-hosts/free-ports.js';
import { AppError } from '../../../../src/platform/errors.js';

describe('free ports', () => {
  it('are required: the error names each port that is in use, and only those', async () => {
    const server = createServer().listen(PORTS.http, '127.0.41.1');
    await once(server, 'listening');
    try {
      const addresses = ['127.0.41.1', '127.0.41.2', '192.0.2.1'];
      const error = await requireFreePorts({ addresses, hint: 'Do this.' }).then(
        () => undefined,
        (reason: unknown) => reason,
      );
      expect(error).to.be.instanceOf(AppError).with.property('code', 'E_PORT_IN_USE');
      expect(error).to.have.property('hint', 'Do this.');
      expect(error)
        .to.have.property('message')
        .that.contains('127.0.41.1:8379 is in use')
        .and.contains('192.0.2.1:8379 is not an address of this machine')
        .and.not.contains('127.0.41.2');
    } finally {
      server.close();
    }
  });

  it('are free again after the check', async () => {
    await requireFreePorts({ addresses: ['127.0.41.3'], hint: '' });
    await requireFreePorts({ addresses: ['127.0.41.3'], hint: '' });
  });
});
