import { join } from 'node:path';
import { expect } from 'chai';
import { readText } from '../kit/source/source-tree.js';

const PAGE = readText('docs/reference/requirements.md');
/** The number of requirements of each deployment. */
const SIZES = { A: 74, B: 52, C: 36, D: 72, E: 53 };
const TEST = /^\[(.+)\]\((\S+\.(?:test|long)\.ts)\)$/;
/** In the order of the summary's columns. */
const VERDICTS = [TEST, /^Left to other tools\. \S/, /^Does not apply\. \S/, /^\*\*Open\.\*\* \S/];

const ROWS = [...PAGE.matchAll(/^\| ([A-Z]\d\d) \| .+? \| (.+) \|$/gm)].map(([, id = '', verdict = '']) => ({
  id,
  verdict,
}));

describe('the page of requirements', () => {
  it('lists each requirement once, with a test or a reason', () => {
    const ids = Object.entries(SIZES).flatMap(([letter, length]) =>
      Array.from({ length }, (_, index) => letter + String(index + 1).padStart(2, '0')),
    );
    const judged = ROWS.filter(({ verdict }) => VERDICTS.some((form) => form.test(verdict)));
    expect(judged.map(({ id }) => id)).to.deep.equal(ids);
  });

  it('names only tests that exist', () => {
    const missing = ROWS.filter(({ verdict }) => {
      const [, title = '', link] = TEST.exec(verdict) ?? [];
      return link !== undefined && !titlesIn(join('docs/reference', link)).includes(title);
    });
    expect(missing).to.deep.equal([]);
  });

  it('has a summary that agrees with its rows', () => {
    for (const letter of Object.keys(SIZES)) {
      const rows = ROWS.filter(({ id }) => id.startsWith(letter));
      const counts = VERDICTS.map((form) => String(rows.filter(({ verdict }) => form.test(verdict)).length));
      const summary = PAGE.split('\n').find((line) => line.startsWith(`| ${letter} |`));
      expect(summary?.match(/(?<= )\d+(?= \|)/g), letter).to.deep.equal(counts);
    }
  });
});

function titlesIn(path: string): readonly string[] {
  return [...readText(path).matchAll(/\bit\((['"])(.+?)\1,/g)].map(([, , title = '']) => title.replace(' @long', ''));
}
