import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect } from 'chai';
import type { GroupDocument } from '../../../src/api/group.js';
import { COMMANDS } from '../../../src/cli/sections.js';
import { ask, startHttpBed } from '../../kit/monitor/http-bed.js';
import { ts } from './ts-bed.js';
import { useMonitor } from './use-monitor.js';

const HOST = {
  monitor: '10.0.0.5:26379',
  is_drained: false,
  drain: null,
  is_safe: false,
  groups: [{ group: 'telemetry', engine: 'redis', needs_drain: true, blocker: null }],
};

describe('ts --dry-run and --json', () => {
  let healthy: GroupDocument;
  let group: GroupDocument;
  let methods: Set<string | undefined>;
  /** A stub that records the method of every request, so that no change can go unnoticed. */
  let monitor: Server;

  before(async () => {
    const bed = await startHttpBed();
    healthy = (await ask(bed, '/api/v1/groups/telemetry')).json as GroupDocument;
    const groups = (await ask(bed, '/api/v1/groups')).json;
    const config = (await ask(bed, '/api/v1/config')).json;
    await bed.server.close();
    monitor = createServer(({ method, url = '' }, response) => {
      methods.add(method);
      const documents: Record<string, unknown> = {
        '/api/v1/groups': groups,
        '/api/v1/groups/telemetry': group,
        '/api/v1/host': HOST,
        '/api/v1/config': config,
      };
      const other = method === 'GET' ? { kind: 'preview', text: 'the preview' } : { done: true, text: 'the result' };
      response.end(JSON.stringify(documents[url] ?? other));
    });
    await once(monitor.listen(0, '127.0.0.1'), 'listening');
  });
  beforeEach(() => {
    [group, methods] = [healthy, new Set()];
  });
  after(() => monitor.close());

  const run = (line: string) =>
    ts([...line.split(' '), '--monitor', `127.0.0.1:${(monitor.address() as AddressInfo).port}`]);
  const withStatus = (kind: string) => ({
    servers: healthy.servers.map((each) =>
      each.host === '10.0.0.6' ? { ...each, status: { kind, text: kind } } : each,
    ),
  });

  it('every change accepts --dry-run', () => {
    const missing = COMMANDS.filter(({ isChange, options }) => isChange === true && !('--dry-run' in options));
    expect(missing.map(({ name }) => name)).to.deep.equal([]);
  });

  it('every command accepts --json', () => {
    expect(COMMANDS.filter(({ options }) => !('--json' in options)).map(({ name }) => name)).to.deep.equal([]);
  });

  type Case = readonly [line: string, expected: string, state?: () => Partial<GroupDocument>];

  const PREVIEWS: readonly Case[] = [
    ['switchover', 'the preview'],
    ['switchover --local', 'telemetry: the preview', () => ({ lease: { ...healthy.lease, is_enabled: true } })],
    ['failover', 'the preview'],
    ['add server 10.0.0.6 10.0.0.5 10.0.0.7', 'the preview'],
    ['failover 10.0.0.6 --force --yes', 'the preview'],
    ['pause --for 30m --reason disks', 'pause automatic failovers of telemetry for 30m: disks.'],
    ['resume', 'which are not paused'],
    ['resume', 'resume automatic failovers of telemetry.', () => ({ notes: [{ kind: 'paused', text: '' }] })],
    ['lost discard 10.0.0.6 --yes', 'would be destroyed', () => withStatus('diverged-writes-not-saved')],
  ];
  for (const [line, expected, state] of PREVIEWS) {
    it(`a dry run of ${line} sends no change and prints "${expected}"`, async () => {
      group = { ...healthy, ...state?.() };
      const [text, json] = [await run(`${line} --dry-run`), await run(`${line} --dry-run --json`)];
      expect([text.exitCode, json.exitCode], text.stderr).to.deep.equal([0, 0]);
      expect(text.stdout).to.include(expected);
      expect(JSON.stringify(JSON.parse(json.stdout))).not.to.include('"done":true');
      expect([...methods]).to.deep.equal(['GET']);
    });
  }

  const REFUSALS: readonly Case[] = [
    ['pause --for 8d --reason disks', 'E_USAGE'],
    ['resume', 'E_NO_QUORUM', () => ({ has_quorum: false })],
  ];
  for (const [line, code, state] of REFUSALS) {
    it(`a dry run of ${line} reports ${code}`, async () => {
      group = { ...healthy, ...state?.() };
      expect((await run(`${line} --dry-run`)).stderr).to.include(`[${code}]`);
      expect([...methods]).not.to.include('POST');
    });
  }

  for (const line of ['switchover', 'pause --for 30m --reason disks', 'resume']) {
    it(`${line} --json sends the change and prints only JSON`, async () => {
      group = { ...healthy, ...withStatus('failed') };
      expect(JSON.parse((await run(`${line} --json`)).stdout)).to.include({ done: true });
      expect([...methods]).not.to.deep.equal(['GET']);
    });
  }

  it('check quorum --json counts the voting monitors', async () => {
    expect(JSON.parse((await run('check quorum --json')).stdout)).to.nested.include({
      'groups[0].has_quorum': true,
      'groups[0].voting': 3,
    });
  });
});

describe('a command that is an operation', () => {
  const { bed, run } = useMonitor();

  for (const [line, request] of [
    ['switchover 10.0.0.6 --at 03:00', { kind: 'switchover', host: '10.0.0.6' }],
    ['rejoin', { kind: 'rejoin' }],
    ['drain 10.0.0.5 --parallel 4', { kind: 'drain', host: '10.0.0.5', parallel: 4 }],
    ['undrain 10.0.0.5', { kind: 'undrain', host: '10.0.0.5' }],
    ['rolling false {host}', { kind: 'rolling', full_stop: false }],
    ['rebalance', { kind: 'rebalance' }],
    ['rebalance --masters', { kind: 'rebalance', spread: true }],
    ['add host 10.0.0.8', { kind: 'add-host', host: '10.0.0.8' }],
    ['add arbiter 10.0.0.8', { kind: 'add-host', host: '10.0.0.8', arbiter: true }],
    ['remove host 10.0.0.7', { kind: 'remove-host', host: '10.0.0.7' }],
    ['replace host 10.0.0.7 10.0.0.8', { kind: 'replace-host', host: '10.0.0.7', new_host: '10.0.0.8' }],
  ] as const) {
    it(`${line} submits it, as a dry run if requested, and prints only JSON with --json`, async () => {
      const { submissions, requests, clusterRequests } = bed.supervisor;
      const plan = `Nothing to ${request.kind}.`;
      const stdout = `${plan}\nNothing was changed: this was a dry run.\n`;
      const jsonOf = async (...options: string[]): Promise<unknown> =>
        JSON.parse((await run(...line.split(' '), '--json', ...options)).stdout);
      expect(await run(...line.split(' '), '--dry-run')).to.deep.equal({ exitCode: 0, stdout, stderr: '' });
      expect(await jsonOf('--dry-run')).to.deep.equal({ done: false, text: stdout.trim(), operation: null });
      expect(await jsonOf()).to.deep.equal({ done: true, text: plan, operation: null });
      expect(submissions.map(({ isDryRun }) => isDryRun)).to.deep.equal([true, true, false]);
      for (const submission of submissions) expect(submission).to.include(request);
      expect([...requests, ...clusterRequests]).to.deep.equal([]);
    });
  }

  it('is refused with more parallel requests than a monitor accepts', async () => {
    const { exitCode } = await run('drain', '10.0.0.5', '--parallel', '33');
    expect([exitCode, bed.supervisor.submissions]).to.deep.equal([64, []]);
  });
});
