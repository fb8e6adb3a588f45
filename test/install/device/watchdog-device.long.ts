import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { runInMachine } from './virtual-machine.js';

const [A, B, DEVICE] = ['10.0.0.5:6379', '10.0.0.5:5432', '/dev/watchdog'];
const STATE = 'cat /sys/class/watchdog/watchdog0/state';

describe('quorate-watchdog with a watchdog card', function () {
  this.timeout(600_000);
  let dir: string;

  beforeEach(() => void (dir = mkdtempSync(join(tmpdir(), 'quorate-device-'))));

  afterEach(() => rmSync(dir, { recursive: true, force: true }));

  const answersIn = (lines: readonly string[]) =>
    lines.filter((line) => /^(?:done|failed|refused|active|inactive|survived)/.test(line));

  it('lets the card reset the host in the last second of the first lease, although the program has exited', async () => {
    const lines = await runInMachine(
      dir,
      `(for n in 1 2 3 4 5 6; do echo "renew ${A} $(after 4.5) ${DEVICE}"; sleep 1; done
        end=$(after 6.7); echo "ends $end" >&2
        echo "renew ${A} $end ${DEVICE}"; echo "renew ${B} $(after 60) ${DEVICE}"; sleep 2) | quorate-watchdog
      tick 15`,
    );
    expect(answersIn(lines)).to.deep.equal(Array.from({ length: 8 }, () => 'done'));
    const last = (word: string): number => Number(lines.findLast((line) => line.startsWith(word))?.split(' ')[1]);
    expect(last('at ') - last('ends ')).to.be.within(-1, 0);
  });

  it('stops the card when no server accepts writes, even if an earlier run started it', async () => {
    const lines = await runInMachine(
      dir,
      `echo "renew ${A} $(after 60) ${DEVICE}" | quorate-watchdog; ${STATE}
      printf '%s\\n' "admit ${A} 0 ${DEVICE}" "disarm ${B} ${DEVICE}" | quorate-watchdog; ${STATE}
      echo "disarm ${A} ${DEVICE}" | quorate-watchdog; ${STATE}
      printf '%s\\n' "renew ${A} $(after 60) ${DEVICE}" "disarm ${A} ${DEVICE}" | quorate-watchdog; ${STATE}
      echo "disarm ${A} ${DEVICE}7" | quorate-watchdog
      echo "device ${DEVICE}7" > /allowed; echo "renew ${A} $(after 60) ${DEVICE}" | quorate-watchdog /allowed; ${STATE}`,
    );
    expect(answersIn(lines).join(' | ')).to.equal(
      'done | active | done untried | done untried | active | done | inactive | done | done | inactive | ' +
        'failed there is no /dev/watchdog7 | refused is not the configured watchdog_device | ' +
        'inactive | survived',
    );
  });

  it('does not start a card that could never be stopped', async () => {
    const lines = await runInMachine(dir, `echo "disarm ${A} ${DEVICE}" | quorate-watchdog; ${STATE}`, 'nowayout=1');
    expect(answersIn(lines)).to.deep.equal([`failed the driver of ${DEVICE} has nowayout set`, 'inactive', 'survived']);
  });
});
