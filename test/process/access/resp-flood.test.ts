import { expect } from 'chai';
import { startTestServer, type TestServer } from '../../unit/ports/resp/test-server.js';

describe('the answers during a flood on the RESP port', () => {
  let bed: TestServer;
  beforeEach(async () => {
    bed = await startTestServer({ password: null });
  });
  afterEach(() => bed.close());

  const costly = `PSUBSCRIBE ${Array.from({ length: 8 }, (_, n) => `*[${'a-b'.repeat(18)}${n}]?`).join(' ')}\r\nPUNSUBSCRIBE\r\n`;
  for (const [what, request] of [
    ['SENTINEL MASTERS', 'SENTINEL MASTERS\r\n'],
    ['INFO', 'INFO\r\n'],
    ['COMMAND', 'COMMAND\r\n'],
    ['costly patterns', costly],
  ] as const) {
    it(`reach other clients before the flood is answered, if it consists of ${what}`, async () => {
      const flood = await bed.client('127.71.1.1');
      let isAnswered = false;
      flood.socket.removeAllListeners('data');
      flood.socket.on('data', (bytes) => void (isAnswered ||= bytes.includes('the end')));
      flood.write(`${request.repeat(Math.ceil(400_000 / request.length))}PING "the end"\r\n`);
      for (let n = 0; n < 20; n += 1) {
        const client = await bed.client('127.71.1.2');
        expect(await client.ask('PING')).to.equal('+PONG\r\n');
        client.close();
      }
      expect(isAnswered).to.equal(false);
    });
  }
});
