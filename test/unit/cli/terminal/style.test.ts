import { expect } from 'chai';
import { sampleSnapshot } from '../../../kit/monitor/sample-snapshot.js';
import { ts } from '../ts-bed.js';
import { useHttpBed } from '../../ports/http/use-http-bed.js';

describe('colors in ts', () => {
  const bed = useHttpBed();
  beforeEach(() => {
    bed.supervisor.snapshots = [sampleSnapshot({ hasQuorum: false })];
  });

  /** The standard output of `ts show group`. */
  async function shown(isTTY: boolean, env: Readonly<Record<string, string>>, argv: readonly string[]) {
    let text = '';
    const stdout = { isTTY, write: (part: string) => (text += part) };
    await ts(['show', 'group', '--monitor', bed.address, ...argv], { stdout, env });
    return text;
  }

  for (const [where, isTTY, env, argv, hasColor] of [
    ['in a terminal', true, {}, [], true],
    ['in a terminal with NO_COLOR', true, { NO_COLOR: '1' }, [], false],
    ['in a terminal without color support', true, { TERM: 'dumb' }, [], false],
    ['with --color never', true, {}, ['--color', 'never'], false],
    ['in a pipe', false, {}, [], false],
    ['in a pipe with --color always', false, { NO_COLOR: '1' }, ['--color', 'always'], true],
  ] as const) {
    it(`are ${hasColor ? 'enabled' : 'disabled'} ${where}`, async () => {
      const text = await shown(isTTY, env, argv);
      expect(text).to.include(hasColor ? '\u001B[31mno-quorum\u001B[39m' : '  no-quorum  ');
      expect(text.includes('\u001B')).to.equal(hasColor);
    });
  }

  it('reject an unknown value of --color', async () => {
    const { exitCode, stderr } = await ts(['show', 'group', '--color', 'red']);
    expect([exitCode, stderr.split('\n')[0]]).to.deep.equal([
      64,
      'ts: --color must be auto, always or never, not "red" [E_USAGE]',
    ]);
  });
});
