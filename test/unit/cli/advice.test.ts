import { expect } from 'chai';
import { epoch, monitorId, type Note, type Outcome } from '../../../sentinel/index.js';
import { eventDocument } from '../../../src/api/event.js';
import type { OperationRequest } from '../../../src/api/operation.js';
import { COMMANDS } from '../../../src/cli/sections.js';
import { withGroup } from '../../../src/texts/advice.js';
import { answerOf } from '../../../src/texts/refusals.js';
import { EVERY_NOTE } from '../../kit/monitor/every-note.js';
import { ask } from '../../kit/monitor/http-bed.js';
import { sampleMonitor, sampleSnapshot } from '../../kit/monitor/sample-snapshot.js';
import { readSources, type SourceFile } from '../../kit/source/source-tree.js';
import { gistOf, optionsOf, otherCommands, suggestedCommands } from '../../kit/suggested-commands.js';
import { M, S } from '../../kit/worlds/lab.js';
import { useMonitor } from './use-monitor.js';

/** What an operator would put in the place of each placeholder. */
const VALUES: Readonly<Record<string, string>> = {
  ADDRESS: '10.0.0.6',
  HOST: '127.0.0.1',
  OLD: '10.0.0.7',
  NEW: '10.0.0.8',
  BYTES: '1',
  NAME: 'billing',
  GROUP: 'billing',
};

const PAUSE = { untilUnixMs: 1_800_000_000_000, reason: 'new disks' };
const FAILED = { server: S(6), unfit: 'failed' } as const;

describe('a command that a message suggests, in a cluster of several groups', () => {
  const { bed, run } = useMonitor();
  beforeEach(() => {
    showNotes([]);
  });

  /** Some commands contact every monitor, so the only one is the bed. */
  function showNotes(notes: readonly Note[]): void {
    const monitors = [sampleMonitor({ monitor: monitorId('127.0.0.1:26379'), isSelf: true })];
    bed.supervisor.snapshots = [sampleSnapshot({ monitors }), sampleSnapshot({ group: 'billing', monitors, notes })];
  }

  /** Each command must be accepted by the parser, select a group, and change no group but `billing`. */
  async function follow(text: string): Promise<number> {
    bed.supervisor.answer = { isDone: true, text: 'Done.' };
    const commands = new Set(suggestedCommands(text).map((words) => JSON.stringify(words)));
    for (const command of commands) {
      const words = (JSON.parse(command) as string[]).map((word) => VALUES[word] ?? word);
      // The sample hosts exist only in the documents.
      if (words[0] === 'drain' || words[0] === 'undrain') words[1] = '127.0.0.1';
      bed.supervisor.requests.length = 0;
      bed.supervisor.submissions.length = 0;
      const { exitCode, stderr } = await run(...words);
      const line = `ts ${words.join(' ')}`;
      expect(exitCode, `${line}\n${stderr}`).not.to.equal(70);
      expect(stderr, line).not.to.match(/^Usage: |^See ts (--)?help|select one|several groups|ambiguous/im);
      const { requests, submissions } = bed.supervisor;
      const others = [...requests, ...submissions.filter(concernsOneGroup)].filter(({ group }) => group !== 'billing');
      expect(others, line).to.deep.equal([]);
    }
    return commands.size;
  }

  it('works from every note', async () => {
    showNotes(EVERY_NOTE);
    expect(await follow((await run('show', 'server')).stdout)).to.be.above(10);
  });

  it('works from a forecast', async () => {
    bed.supervisor.forecast = (group) => ({
      servers: group === 'billing' ? [{ kind: 'excluded', ...FAILED }] : [],
      hosts: group === 'billing' ? [{ host: '10.0.0.5', kind: 'paused', successor: S(6), ...PAUSE }] : [],
      budget: null,
    });
    expect(await follow((await run('why')).stdout)).to.equal(2);
  });

  it('works from the reason why a host cannot be drained', async () => {
    const blocker = answerOf({ kind: 'masterDown', master: S(5) }).text;
    const billing = { group: 'billing', engine: 'redis', needs_drain: true, blocker };
    const groups = [{ ...billing, group: 'telemetry', blocker: null }, billing];
    bed.supervisor.host.check = () => ({ monitor: M(5), is_drained: false, drain: null, is_safe: false, groups });
    expect(await follow((await run('drain', '127.0.0.1', '--check')).stdout)).to.equal(2);
  });

  it('works from an event', async () => {
    const data = { kind: 'powerFenceFailed', server: S(5), target: S(6), abortCause: { kind: 'masterLost' } } as const;
    const event = { ...data, id: '1', atUnixMs: 0, version: { epoch: epoch(1), version: 1 }, master: S(5) };
    expect(await follow(eventDocument('billing', event, M(5)).text)).to.equal(1);
  });

  const REFUSALS: readonly Outcome[] = [
    { kind: 'masterDown', master: S(5) },
    { kind: 'masterDownInPause', master: S(5) },
    { kind: 'noMaster' },
    { kind: 'masterUp', master: S(5), server: S(6) },
    { kind: 'noReplica', replicas: [FAILED], forceCandidate: S(6) },
    { kind: 'promotionFailed', server: S(6) },
    { kind: 'memberIsMaster', master: S(5), others: [S(6)] },
    { kind: 'tooFewAcknowledgers', acknowledgements: 2, left: 1 },
  ];
  for (const outcome of REFUSALS) {
    it(`works from the refusal ${outcome.kind}, and from its preview`, async () => {
      bed.supervisor.answer = answerOf(outcome);
      bed.supervisor.preview = () => ({ kind: 'answered', outcome });
      const refusal = await ask(bed, '/api/v1/groups/billing/failover', { method: 'POST', body: {} });
      expect((await ask(bed, '/api/v1/groups/billing/preview')).text).to.equal(refusal.text);
      bed.supervisor.preview = () => ({ kind: 'answered', outcome: { kind: 'masterSettled', master: S(6) } });
      expect(await follow(refusal.text)).to.be.above(0);
    });
  }

  for (const line of ['failover 10.0.0.6 --accept-loss 1', 'lost discard 10.0.0.6', 'pause']) {
    it(`works from the hint of ts ${line}`, async () => {
      bed.supervisor.answer = { isDone: false, code: 'E_MISSING_SERVER', text: 'refused' };
      expect(await follow((await run(...line.split(' '), '--group', 'billing')).stderr)).to.be.above(0);
    });
  }

  it('works from every string in the source, once it has been given the group', async () => {
    const files = readSources('src');
    const commands = files.flatMap((file) => suggestedCommands(withGroup(stringsOf(file), 'billing')));
    const lines = commands.filter(isHarmless).map((words) => `ts ${completed(words).join(' ')}`);
    expect(await follow(lines.join('\n'))).to.be.above(30);
  });

  it('has no --group if there is only one group', async () => {
    bed.supervisor.snapshots = [sampleSnapshot({ notes: EVERY_NOTE })];
    expect((await run('show', 'server')).stdout)
      .to.include('To resume them: ts resume.')
      .and.not.include('--group');
  });

  it('is given the group only once', () => {
    const text = 'Run ts failover 10.0.0.6 --force, or ts switchover 10.0.0.6 --group a';
    const expected = 'Run ts failover --group a 10.0.0.6 --force, or ts switchover 10.0.0.6 --group a';
    expect(withGroup(withGroup(text, 'a'), 'a')).to.equal(expected);
  });
});

describe('each command and option that a message suggests', () => {
  it('is followed on stock hosts, by a situation of test/install/follow-advice.ts', () => {
    const followed = readSources('test/install').flatMap(({ text }) =>
      [...text.matchAll(/\badvice: '([^']+)'/g)].flatMap(([, advice = '']) => usesOf(advice.split(' '))),
    );
    const missing = readSources('src').flatMap((file) =>
      suggestedCommands(stringsOf(file))
        .flatMap(usesOf)
        .flatMap((use) => (followed.includes(use) ? [] : `${file.path}: ts ${use}`)),
    );
    expect(missing).to.deep.equal([]);
  });
});

describe('each command of another program that a message suggests, and each statement for a server', () => {
  it('is taken from the message by a test with real servers, and run', () => {
    const followed = ['test/install', 'test/lab', 'test/process']
      .flatMap((directory) => readSources(directory))
      .flatMap(({ text }) => [...text.matchAll(/(?:otherAdvice: |[aA]dvised\(\s*)'([^']+)'/g)].map(([, gist]) => gist));
    const missing = readSources('src').flatMap((file) =>
      otherCommands(stringsOf(file))
        .map(gistOf)
        .flatMap((gist) => (followed.some((each) => `${each} `.startsWith(`${gist} `)) ? [] : `${file.path}: ${gist}`)),
    );
    expect(missing).to.deep.equal([]);
  });
});

/** The name of the command, alone and with each of its options. */
function usesOf(words: readonly string[]): readonly string[] {
  const name = COMMANDS.find((command) => `${words.join(' ')} `.startsWith(`${command.name} `))?.name ?? `${words[0]}`;
  return [name, ...optionsOf(words).map((option) => `${name} ${option}`)];
}

/** The others concern hosts or the whole cluster, or have the group as their operand. */
function concernsOneGroup({ kind, spread }: OperationRequest): boolean {
  return !['drain', 'undrain', 'release', 'rotate'].includes(kind) && spread !== true;
}

/** The file without its comments. An expression in a template stands for a group, a number or an address. */
function stringsOf({ text, comments }: SourceFile): string {
  return text
    .replace(/./g, (character, place: number) => (comments[place] === ' ' ? character : ' '))
    .replace(/\$\{(?:ts|io\.programName \?\? 'ts')\}/g, 'ts')
    .replace(/--group \$\{[^}]*\}/g, '--group billing')
    .replace(/--accept-loss \$\{[^}]*\}/g, '--accept-loss 1')
    .replace(/\$\{[^}]*\}/g, '10.0.0.6')
    .replace(/'(?=[,;:)\]\n]| \})|\\n/g, '\n');
}

/** These would write files, start programs or wait for input. */
function isHarmless([name, action]: readonly string[]): boolean {
  return action !== 'edit' && !['report', 'run', 'rolling', 'watch', 'setup', 'join'].includes(name ?? '');
}

/** Prose may name a command without its operands, which are then taken from its example. */
function completed(words: readonly string[]): readonly string[] {
  const command = COMMANDS.find(({ name }) => `${words.join(' ')} `.startsWith(`${name} `));
  const isBare = words.join(' ').replace(' --group billing', '') === command?.name;
  if (!isBare || command.args?.startsWith('<') !== true) return words.map((word) => word.replace(/.* .*/, "'$&'"));
  return [
    ...command.example.replace('telemetry', 'billing').split(' '),
    ...words.slice(command.name.split(' ').length),
  ];
}
