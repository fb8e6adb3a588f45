import { writeFileSync } from 'node:fs';
import { expect } from 'chai';
import { parseMonitorAddress } from '../../../src/cli/client/monitor-address.js';
import { nodeTcp } from '../../../src/platform/endpoint/tcp.js';
import { ts } from './ts-bed.js';
import { useHttpBed } from '../ports/http/use-http-bed.js';
import { useTempDirectory } from '../../kit/temp-directory.js';
import { createManualTimers } from '../../kit/manual-timers.js';
import { listenAs } from '../../kit/servers/tcp-stub.js';

describe('the monitors that ts queries', () => {
  const bed = useHttpBed();
  const at = useTempDirectory('ts monitors ');

  const show = ['show', 'server'];

  it('are listed with the reason for each when none responds, and ts prints a hint', async () => {
    const responding = (body: string) => {
      const response = `HTTP/1.1 200 OK\r\nContent-Length: ${body.length}\r\n\r\n${body}`;
      return listenAs((socket) => socket.once('data', () => socket.end(response)));
    };
    const [html, json] = [await responding('<h1>'), await responding('{}')];
    const closing = await listenAs((socket) => socket.once('data', () => socket.destroy()));
    const monitors = ['127.0.0.1:1', html.id, closing.id, json.id];
    const { exitCode, stdout, stderr } = await ts([...show, ...monitors.flatMap((monitor) => ['--monitor', monitor])]);
    expect([exitCode, stdout]).to.deep.equal([3, '']);
    expect(stderr).to.equal(
      'ts: no monitor responded:\n' +
        '  127.0.0.1:1  connection refused\n' +
        `  ${html.id}  not a Quorate monitor: status 200 without JSON\n` +
        `  ${closing.id}  connection closed without a response; the monitor may require TLS (monitor.tls)\n` +
        `  ${json.id}  expected type array at response.groups [E_UNREACHABLE]\n` +
        'Start quorated there, or specify another monitor with --monitor HOST[:HTTP_PORT] or QUORATE_MONITOR.\n',
    );
    await Promise.all([html.close(), closing.close(), json.close()]);
  });

  it('do not exist before ts setup, which is then the advice', async () => {
    const tcp = { ...nodeTcp, connect: () => nodeTcp.connect({ host: '127.0.0.1', port: 1 }) };
    const advice = async () => (await ts(['status'], { tcp, configFile: at('new.yaml') })).stderr;
    expect(await advice()).to.include('Quorate is not set up on this host. Run ts setup');
    writeFileSync(at('new.yaml'), 'monitor: { address: 127.0.0.1 }');
    expect(await advice()).to.include('Start quorated there');
  });

  it('have 2 s to respond; then the next one is tried', async () => {
    const timers = createManualTimers();
    let connections = 0;
    const silent = await listenAs((socket) => {
      connections += 1;
      socket.once('data', () => timers.advance(2000));
    });
    const { exitCode } = await ts([...show, '--monitor', silent.id, '--monitor', bed.address], { timers });
    expect([exitCode, connections, timers.waiting().length]).to.deep.equal([0, 1, 0]);
    await silent.close();
  });

  it('are not sent a change that another monitor may already have applied', async () => {
    const timers = createManualTimers();
    const limits: number[] = [];
    const silent = await listenAs((socket) => {
      socket.once('data', () => {
        limits.push(...timers.waiting());
        timers.advance(60_000);
      });
    });
    const monitors = ['--monitor', silent.id, '--monitor', bed.address];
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
