import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'chai';
import { serverId } from '../../../sentinel/index.js';
import { Gate } from '../../../src/host/fence/gate.js';
import { openLineCoprocess, type LineCoprocess } from '../../../src/platform/processes/coprocess.js';
import { launcherFor } from '../../../src/platform/processes/launcher.js';
import { systemTimers as timers } from '../../../src/platform/timers.js';
import { ROOT } from '../../../tools/root.js';
import { Wire } from '../../kit/lab/namespace.js';
import { listLog } from '../../kit/list-log.js';
import { SOON_MS } from '../../kit/soon.js';
import { useTempDirectory } from '../../kit/temp-directory.js';
import { waitFor } from '../../kit/wait-for.js';

/** For a client that must not get through. */
const GIVE_UP_MS = 300;
const SERVER = serverId('10.99.0.1:6379');
const MANY = Array.from({ length: 1000 }, (_, index) => serverId(`10.99.0.1:${10_000 + index}`));
/** Not the user of the monitor. */
const NOBODY = 65_534;

describe('the gate', () => {
  let wire: Wire;
  let gate: Gate;
  let server: ReturnType<Wire['start']>;
  const at = useTempDirectory();
  const opened: LineCoprocess[] = [];

  beforeEach(async () => {
    wire = new Wire();
    await wire.open();
    writeFileSync(at('allowed'), [SERVER, ...MANY].map((each) => `server ${each}\n`).join(''));
    await startServer();
    gate = await startMonitor();
    gate.guard(SERVER);
    await gate.look(SERVER);
  });

  afterEach(async () => {
    await Promise.all(opened.splice(0).map((program) => program.close()));
    await wire.close();
  });

  async function startMonitor(retained = [SERVER], prefix: readonly string[] = []): Promise<Gate> {
    const launcher = launcherFor('quorate-gate');
    const command = ['ip', 'netns', 'exec', wire.near, ...prefix, ...launcher.command] as const;
    const program = openLineCoprocess({
      launcher: { ...launcher, command: [...command, at('allowed'), at('ports')] },
      timers,
    });
    opened.push(program);
    const started = new Gate({ open: () => program, timers, log: listLog([]) });
    await started.retain(retained);
    return started;
  }

  async function startServer(): Promise<void> {
    const listen = ['--bind', '10.99.0.1', 'fd99::1', '127.0.0.1', '--protected-mode', 'no'];
    server = wire.start(wire.near, ['redis-server', ...listen, '--save', '', '--dir', '/'], NOBODY - 1);
    await waitFor('the server answers its monitor', async () => (await ping(wire.near, '10.99.0.1')) === 'PONG\n');
  }

  async function stopServer(): Promise<void> {
    process.kill(server.pid, 'SIGKILL');
    await server.ended;
  }

  const restartServer = () => stopServer().then(startServer);
  const nft = (command: string) => wire.run(wire.near, ['nft', command]);
  const boot = () => wire.run(wire.near, [join(ROOT, 'bin/quorate-gate'), '--close', at('ports')]);

  async function ping(host: string, address: string, withinMs = SOON_MS, userId = 0): Promise<string> {
    const command = ['timeout', String(withinMs / 1000), 'redis-cli', '-h', address, 'PING'];
    return (await wire.start(host, command, userId).ended).output;
  }

  /** Remote clients on both protocols, and local ones. */
  async function expectClients(state: 'served' | 'closed out'): Promise<void> {
    const withinMs = state === 'served' ? SOON_MS : GIVE_UP_MS;
    const answers = await Promise.all([
      ...['10.99.0.1', 'fd99::1'].map((address) => ping(wire.far, address, withinMs)),
      ...['10.99.0.1', '127.0.0.1'].map((address) => ping(wire.near, address, withinMs, NOBODY)),
    ]);
    expect(answers).to.deep.equal(answers.map(() => (state === 'served' ? 'PONG\n' : '')));
  }

  async function closedSockets(): Promise<string> {
    const state = await gate.look(SERVER);
    if (state?.kind !== 'closed') throw new Error(`the port is ${JSON.stringify(state)}`);
    return state.sockets;
  }

  it('leaves a running server open, and closes its successor to all but the monitor, even a dead one', async () => {
    await Promise.all(opened.splice(0).map((program) => program.close()));
    await expectClients('served');
    await stopServer();
    expect(await ping(wire.far, '10.99.0.1')).to.include('Connection refused');
    await startServer();
    await expectClients('closed out');
    gate = await startMonitor();
    await expectClients('closed out');
    expect((await gate.open(SERVER, await closedSockets())).result).to.equal('done');
    await expectClients('served');
  });

  it('lets a connection attempt succeed by retransmission once the server is opened', async () => {
    await restartServer();
    const [early] = [ping(wire.far, '10.99.0.1'), await ping(wire.far, '10.99.0.1', GIVE_UP_MS)];
    await gate.open(SERVER, await closedSockets());
    expect(await early).to.equal('PONG\n');
  });

  it('does not open the successor of the process that the monitor has seen', async () => {
    await restartServer();
    const seen = await closedSockets();
    await restartServer();
    expect(await gate.open(SERVER, seen)).to.deep.equal({ result: 'failed', detail: 'has restarted' });
    await expectClients('closed out');
  });

  it('is restored from its file, at boot or after a flush, and leaves an opened server open', async () => {
    await nft('flush ruleset');
    await boot();
    await expectClients('served');
    await nft('flush ruleset');
    await restartServer();
    await boot();
    await expectClients('closed out');
  });

  it('leaves nothing of a port that is released, or that the next monitor does not retain', async () => {
    for (const end of [() => gate.release(SERVER), () => startMonitor([])]) {
      gate.guard(SERVER);
      await gate.look(SERVER);
      await restartServer();
      await end();
      await boot();
      expect(await nft('list ruleset')).to.equal('');
      await expectClients('served');
    }
  });

  it('does not guard a port that is not allowed, or whose server it could not open', async () => {
    const other = serverId('10.99.0.1:22');
    gate.guard(other);
    expect((await gate.look(other))?.kind).to.equal('unguarded');
    await gate.release(SERVER);
    await restartServer();
    gate = await startMonitor([], ['setpriv', '--bounding-set=-sys_ptrace']);
    gate.guard(SERVER);
    expect((await gate.look(SERVER))?.kind).to.equal('unguarded');
    expect(await nft('list ruleset')).to.equal('');
  });

  it('takes over a thousand running servers at once @long', async () => {
    const listen = `use IO::Socket::INET; my @all = map { IO::Socket::INET->new(Listen => 5, LocalPort => $_) } 10000 .. 10999;
      open(my $file, '>', $ARGV[0]); sleep`;
    wire.start(wire.near, ['prlimit', '--nofile=2048', 'perl', '-e', listen, at('listening')]);
    await waitFor('the servers', () => existsSync(at('listening')));
    for (const each of MANY) gate.guard(each);
    const states = await Promise.all(MANY.map((each) => gate.look(each)));
    expect(new Set(states.map((state) => state?.kind))).to.deep.equal(new Set(['open']));
    expect(readFileSync(at('ports'), 'utf8').match(/^port /gm)).to.have.length(MANY.length + 1);
  });

  it('is not said to last beyond the next boot without the unit that restores it', () => {
    expect([gate.stateOf(SERVER)?.kind, gate.startsClosed(SERVER)]).to.deep.equal(['open', false]);
  });

  it('is removed by quorate-open, with the blocks and the watchdog, and is not restored at boot', async () => {
    await restartServer();
    const block = `printf 'block ${SERVER}\\nrenew ${SERVER} 1\\n' | ${join(ROOT, 'bin/quorate-block')}`;
    await wire.run(wire.near, ['sh', '-c', block]);
    expect((await nft('list tables')).match(/quorate/g)).to.have.length(3);
    const open = `mount -t tmpfs tmpfs /var/lib; ln -s ${at()} /var/lib/quorate-gate; "$0"; "$0"`;
    await wire.run(wire.near, ['unshare', '--mount', 'sh', '-ec', open, join(ROOT, 'bin/quorate-open')]);
    await boot();
    expect(await nft('list ruleset')).to.equal('');
    await expectClients('served');
  });
});
