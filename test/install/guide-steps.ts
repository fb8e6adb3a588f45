import { readText } from '../kit/source/source-tree.js';

/** Shell lines that a page tells its reader to run, and the machines for them. */
export interface GuideStep {
  /** `checkout`: the machine with the source code. `master`: the master's host. Otherwise the addresses of hosts. */
  readonly on: 'checkout' | 'master' | readonly string[];
  readonly script: string;
  /** Whether the lines run on one host after the other. */
  readonly isInTurn: boolean;
}

/**
 * The blocks of a page that its reader must run, in order. The text before such a block says where: "In a checkout",
 * "On every host", "On any host", "On the master's host", "On 10.0.0.5", "On 10.0.0.6 and 10.0.0.7". Other blocks are
 * only to be read. `page` may end with `#Heading`: then only that section counts.
 */
export function guideSteps(page: string, hosts: readonly string[]): readonly GuideStep[] {
  const blocks = textOf(page).matchAll(/((?:^[^\n]+\n)+)\n```\n([\s\S]*?)^```$/gm);
  return [...blocks].flatMap(([, text = '', script = '']) => {
    const on = placeIn(text, hosts);
    return on === null ? [] : [{ on, script, isInTurn: text.includes('one after the other') }];
  });
}

function textOf(page: string): string {
  const [path = '', heading] = page.split('#');
  const text = readText(path);
  const section = heading === undefined ? text : text.split(/^## /m).find((each) => each.startsWith(`${heading}\n`));
  if (section === undefined) throw new Error(`no section ${page}`);
  return section;
}

function placeIn(text: string, hosts: readonly string[]): GuideStep['on'] | null {
  if (/\bIn a checkout\b/.test(text)) return 'checkout';
  if (/\bOn the master's host\b/.test(text)) return 'master';
  if (/\bOn every host\b/.test(text)) return hosts;
  if (/\b[Oo]n any host\b/.test(text)) return hosts.slice(-1);
  return /^On (\d[\d.]+\d(?: and \d[\d.]+\d)?)\b/.exec(text)?.[1]?.split(' and ') ?? null;
}
