import { setImmediate as turn } from 'node:timers/promises';
import { expect } from 'chai';
import { serverId, type ServerReport } from '../../../../sentinel/index.js';
import { ActionQueue } from '../../../../src/host/fence/action-queue.js';
import { Admission } from '../../../../src/host/fence/admission.js';
import { Gate } from '../../../../src/host/fence/gate.js';
import { listLog } from '../../../kit/list-log.js';
import { createManualTimers } from '../../../kit/manual-timers.js';

const SERVER = serverId('10.0.0.5:6379');
const DONE = { isDone: true, position: null } as const;

/** One server behind a model of `quorate-gate`. Its process `first` was running before the port was guarded. */
class Host {
  readonly timers = createManualTimers();
  readonly steps: string[] = [];
  readonly admission: Admission;
  process = { instance: 'first', role: 'master' as ServerReport['role'], isFenced: false, isOpen: true };
  isGuarded = false;
  isMarkable = true;
  mayWithhold = true;
  onFence = (): void => undefined;
  readonly #gate: Gate;

  constructor() {
    const [timers, log] = [this.timers, listLog([])];
    const ask = async (line: string) => ({ isAnswered: true, line: this.#answer(line.split(' ')) }) as const;
    this.#gate = new Gate({ open: () => ({ ask }), timers, log });
    const fence = async () => {
      this.steps.push('fence');
      this.process.isFenced = true;
      this.onFence();
      return { ...DONE, warning: null };
    };
    const withholdFullSyncs = async () => {
      this.steps.push('withhold');
      return this.mayWithhold ? DONE : ({ isDone: false, reason: 'it would serve full syncs' } as const);
    };
    const engineServer = { server: SERVER, probe: async () => this.#report(), fence, withholdFullSyncs };
    this.admission = new Admission({ gate: this.#gate, engineServer, queue: new ActionQueue(), timers, log });
  }

  async start(): Promise<void> {
    await this.#gate.retain([SERVER]);
    this.admission.guard();
    await turn();
    await this.probe();
  }

  restart(instance: string, role: ServerReport['role'] = 'master'): void {
    this.process = { instance, role, isFenced: false, isOpen: false };
  }

  /** What the core is told. */
  async probe(): Promise<ServerReport> {
    const result = this.admission.completeProbe(this.#report());
    await turn();
    return result as ServerReport;
  }

  #report(): ServerReport {
    const { instance, role, isFenced } = this.process;
    const rest = { position: null, priority: 100, upstream: null, replicas: [], refusal: null, shortage: null };
    return { kind: 'answered', instance, role, isFenced, hasData: true, ...rest };
  }

  #answer([verb, , sockets]: readonly string[]): string {
    const { process } = this;
    if (verb === 'retain' || verb === 'release') this.isGuarded = false;
    if (verb === 'retain' || verb === 'release') return 'done';
    if (verb === 'open' && sockets !== process.instance) return 'failed has restarted';
    if (verb === 'open' || !this.isGuarded) {
      if (!this.isMarkable) return 'skipped it is out of reach';
      if (verb === 'open') this.steps.push('open');
      this.isGuarded = process.isOpen = true;
    }
    return process.isOpen ? 'done open' : `done closed ${process.instance}`;
  }
}

describe('the admission of a local server', () => {
  let host: Host;

  beforeEach(() => (host = new Host()).start());

  it('leaves a master alone that was running before', async () => {
    expect([(await host.probe()).isFenced, host.steps]).to.deep.equal([false, []]);
  });

  it('reports a restarted master as fenced, and opens it only when it is, and withholds full syncs', async () => {
    host.restart('second');
    expect(await host.probe()).to.include({ isFenced: true, isClosed: true });
    expect(host.steps).to.deep.equal(['fence', 'withhold', 'open']);
  });

  it('opens a replica as it is', async () => {
    host.restart('second', 'replica');
    await host.probe();
    expect(host.steps).to.deep.equal(['open']);
  });

  it('keeps a master closed that would serve full syncs, says so, and opens it when it is unfenced', async () => {
    host.mayWithhold = false;
    host.restart('second');
    await host.probe();
    expect((await host.probe()).concerns?.[0]?.text).to.match(/has been closed .*: it would serve full syncs/);
    expect(host.process.isOpen).to.equal(false);
    await host.admission.prepareOpening()();
    expect([host.process.isOpen, (await host.probe()).concerns]).to.deep.equal([true, undefined]);
  });

  it('does not open a process that has started since the fence', async () => {
    host.restart('second');
    host.onFence = () => host.restart('third');
    await host.probe();
    expect(host.process.isOpen).to.equal(false);
  });

  it('does not open a process that has started since the core asked for the unfence', async () => {
    host.mayWithhold = false;
    host.restart('second');
    await host.probe();
    const open = host.admission.prepareOpening();
    host.restart('third');
    expect([(await open()).isDone, host.process.isOpen]).to.deep.equal([false, false]);
  });

  it('opens the new sockets of a running master without fencing it', async () => {
    host.process.isOpen = false;
    host.timers.advance(5000);
    await host.probe();
    expect([(await host.probe()).isFenced, host.steps]).to.deep.equal([false, ['open']]);
  });

  it('stops guarding the port of a server that it has fenced but cannot open, and says so', async () => {
    host.isMarkable = false;
    host.restart('second');
    await host.probe();
    expect([host.isGuarded, host.steps]).to.deep.equal([false, ['fence', 'withhold']]);
    expect((await host.probe()).concerns?.[0]?.text).to.include('would not start closed (it is out of reach)');
  });
});
