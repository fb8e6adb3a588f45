import { writeFileSync } from 'node:fs';
import { createServer, type AddressInfo, type Server, type Socket } from 'node:net';
import { expect } from 'chai';
import { parseMonitorAddress } from '../../../src/cli/client/monitor-address.js';
import { ts } from './ts-bed.js';
import { useHttpBed } from '../ports/http/use-http-bed.js';
import { useTempDirectory } from '../platform/temp-directory.js';
import { createManualTimers } from '../../kit/manual-timers.js';

interface Stub {
  readonly port: number;
  readonly connections: number;
  close(): Promise<void>;
}

/** A program other than a monitor, listening on a free port. */
async function startStub(onConnection: (socket: Socket) => void): Promise<Stub> {
  const sockets: Socket[] = [];
  const server: Server = createServer((socket) => {
    sockets.push(socket);
    socket.on('error', () => socket.destroy());
    onConnection(socket);
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  return {
    port: (server.address() as AddressInfo).port,
    get connections() {
      return sockets.length;
    },
    close: () => {
      for (const socket of sockets) socket.destroy();
      return new Promise((resolve) => server.close(() => resolve()));
    },
  };
}

describe('the monitors that ts queries', () => {
  const bed = useHttpBed();
  const at = useTempDirectory('ts monitors ');

  const show = ['show', 'server'];

  it('are listed with the reason for each when none responds, and ts prints a hint', async () => {
    const html = await startStub((socket) =>
      socket.once('data', () => socket.end('HTTP/1.1 200 OK\r\nContent-Length: 4\r\n\r\n<h1>')),
    );
    const closing = await startStub((socket) => socket.once('data', () => socket.destroy()));
    const json = await startStub((socket) =>
      socket.once('data', () => socket.end('HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n{}')),
    );
    const ports = [1, html.port, closing.port, json.port];
    const { exitCode, stdout, stderr } = await ts([
      ...show,
      ...ports.flatMap((port) => ['--monitor', `127.0.0.1:${port}`]),
    ]);
    expect([exitCode, stdout]).to.deep.equal([3, '']);
    expect(stderr).to.equal(
      'ts: no monitor responded:\n' +
        '  127.0.0.1:1  connection refused\n' +
        `  127.0.0.1:${html.port}  not a Quorate monitor: status 200 without JSON\n` +
        `  127.0.0.1:${closing.port}  connection closed without a response; the monitor may require TLS (monitor.tls)\n` +
        `  127.0.0.1:${json.port}  expected type array at response.groups [E_UNREACHABLE]\n` +
        'Start quorated there, or specify another monitor with --monitor HOST[:HTTP_PORT] or QUORATE_MONITOR.\n',
    );
    await Promise.all([html.close(), closing.close(), json.close()]);
  });

  it('have 2 s to respond; then the next one is tried', async () => {
    const timers = createManualTimers();
    const silent = await startStub((socket) => socket.once('data', () => timers.advance(2000)));
    const { exitCode } = await ts([...show, '--monitor', `127.0.0.1:${silent.port}`, '--monitor', bed.address], {
      timers,
    });
    expect([exitCode, silent.connections, timers.waiting().length]).to.deep.equal([0, 1, 0]);
    await silent.close();
  });

  it('are not sent a change that another monitor may already have applied', async () => {
    const timers = createManualTimers();
    const limits: number[] = [];
    const silent = await startStub((socket) => {
      socket.once('data', () => {
        limits.push(...timers.waiting());
        timers.advance(60_000);
      });
    });
    const monitors = ['--monitor', `127.0.0.1:${silent.port}`, '--monitor', bed.address];
    const { exitCode, stderr } = await ts(['failover', '--group', 'telemetry', ...monitors], { timers });
    expect(exitCode).to.equal(3);
    expect(stderr).to.equal(
      'ts: the request was sent, but its outcome is unknown: no response within 60s [E_TIMEOUT]\n' +
        'Before you retry, run ts show server to check whether the change was applied.\n',
    );
    expect([limits, bed.supervisor.requests]).to.deep.equal([[60_000], []]);
    await silent.close();
  });

  it('are sent a change if the previous monitor was unreachable', async () => {
    const command = ['failover', '--group', 'telemetry', '--monitor', '127.0.0.1:1', '--monitor', bed.address];
    expect((await ts(command)).exitCode).to.equal(0);
    expect(bed.supervisor.requests).to.have.length(1);
  });

  it('come from QUORATE_MONITOR, a comma-separated list', async () => {
    expect((await ts(show, { env: { QUORATE_MONITOR: `127.0.0.1:1, ${bed.address},` } })).exitCode).to.equal(0);
  });

  it('come from the configuration of this host: first the local monitor, then the peers', async () => {
    const configFile = at('quorate.yaml');
    const peers = `peers: ['127.0.0.1:26379', 7]`;
    writeFileSync(configFile, `monitor: { address: 127.0.0.9, http_port: ${bed.server.port}, ${peers} }\n`);
    expect((await ts(show, { configFile })).exitCode).to.equal(0);
  });

  it('come from the command line, then from the environment, then from the configuration', async () => {
    const configFile = at('quorate.yaml');
    writeFileSync(configFile, 'monitor: { address: 127.0.0.1, http_port: 3 }\n');
    const env = { QUORATE_MONITOR: '127.0.0.1:2' };
    expect((await ts([...show, '--monitor', '127.0.0.1:1'], { env, configFile })).stderr).to.include('127.0.0.1:1 ');
    expect((await ts(show, { env, configFile })).stderr).to.include('127.0.0.1:2 ');
    expect((await ts(show, { configFile })).stderr).to.include('127.0.0.1:3 ');
  });

  for (const content of ['', '[]', 'monitor: 7', 'monitor: { address: 7, peers: 7 }']) {
    it(`default to the local monitor when the configuration contains only "${content}"`, async () => {
      const configFile = at('quorate.yaml');
      writeFileSync(configFile, content);
      const { stderr } = await ts([...show, '--config', configFile], { env: { QUORATE_MONITOR: '' } });
      expect(stderr).to.satisfy((text: string) => text === '' || text.includes('127.0.0.1:8379'));
    });
  }

  it('cannot be read from a configuration that is broken or missing', async () => {
    const broken = at('broken.yaml');
    writeFileSync(broken, 'monitor: [');
    const { exitCode, stderr } = await ts(show, { configFile: broken });
    expect(exitCode).to.equal(64);
    expect(stderr).to.include(`${broken} is not a valid configuration`).and.to.include('ts check config');
    expect((await ts([...show, '--config', at('missing.yaml')])).exitCode).to.equal(64);
  });

  for (const [text, host, port] of [
    ['10.0.0.5', '10.0.0.5', 8379],
    ['ts01:80', 'ts01', 80],
    ['fd00::5', 'fd00::5', 8379],
    ['[fd00::5]:80', 'fd00::5', 80],
  ] as const) {
    it(`may be written as ${text}`, () => {
      expect(parseMonitorAddress(text)).to.deep.equal({ host, port });
    });
  }

  for (const text of ['', ':80', 'a b', 'http://10.0.0.5', '10.0.0.5:0', '10.0.0.5:65536', '10.0.0.5:x']) {
    it(`may not be written as "${text}"`, async () => {
      const { exitCode, stderr } = await ts([...show, '--monitor', text]);
      expect([exitCode, stderr.split('\n')[0]]).to.deep.equal([
        64,
        `ts: "${text}" is not a valid monitor address [E_USAGE]`,
      ]);
    });
  }
});
