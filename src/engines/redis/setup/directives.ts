// Reads a redis.conf and the files that it includes, in the server's order, and records where each directive is.

import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { dirname, isAbsolute, join, resolve } from 'node:path';
import { splitWords } from '../../../net/resp-codec/words.js';

export interface Directive {
  /** In lower case. */
  readonly name: string;
  readonly args: readonly string[];
  readonly file: string;
  readonly line: number;
  /** The line as written, with one character for each byte. */
  readonly text: string;
  /** Why the server could not follow this `include`. */
  readonly problem?: string;
}

/** `text` replaces the content of `file`, and has one character for each byte. */
export function readDirectives(file: string, text = readFileSync(file, 'latin1')): readonly Directive[] {
  const all: Directive[] = [];
  const read = (path: string, content: string, parents: readonly string[]): void => {
    for (const directive of directivesIn(path, content)) {
      const files = directive.name === 'include' ? includedBy(directive, all, file) : [];
      const problem = files.map((each) => whyNotIncluded(each, parents)).find((each) => each !== null);
      all.push(problem === undefined ? directive : { ...directive, problem });
      if (problem === undefined)
        for (const each of files.filter((found) => statSync(found).isFile()))
          read(each, readFileSync(each, 'latin1'), [...parents, each]);
    }
  };
  read(file, text, [file]);
  return all;
}

export function placeOf({ file, line }: Pick<Directive, 'file' | 'line'>): string {
  return `${file}:${line}`;
}

/** The directive that applies. */
export function lastNamed(directives: readonly Directive[], name: string): Directive | undefined {
  return directives.findLast((each) => each.name === name);
}

/** A word as Redis reads it back. */
export function quoted(word: string): string {
  if (/^[\w.:*/#-]+$/.test(word)) return word;
  const bytes = Buffer.from(word).toString('latin1');
  return `"${bytes.replaceAll(/[^ !#-[\]-~]/g, (each) => `\\x${Buffer.from(each, 'latin1').toString('hex')}`)}"`;
}

const ALIASES: Readonly<Record<string, string>> = { slaveof: 'replicaof', 'slave-announce-ip': 'replica-announce-ip' };

/** A line with unbalanced quotes has an empty name. */
function directivesIn(file: string, content: string): readonly Directive[] {
  return content.split('\n').flatMap((text, index) => {
    if (/^\s*(?:#|$)/.test(text)) return [];
    const words = splitWords(text) ?? [];
    const [first = '', ...args] = words.map((word) => Buffer.from(word, 'latin1').toString());
    const name = first.toLowerCase();
    return { name: ALIASES[name] ?? name, args, file, line: index + 1, text };
  });
}

/** A relative path begins at the latest `dir`. Before that, the directory in which the server was started is unknown. */
function includedBy({ args: [named = ''] }: Directive, earlier: readonly Directive[], main: string): readonly string[] {
  const dir = lastNamed(earlier, 'dir')?.args[0] ?? '';
  const path = resolve(isAbsolute(dir) ? dir : dirname(main), named);
  return isPattern(path) ? path.split('/').reduce(expand, ['/']) : [path];
}

function isPattern(path: string): boolean {
  return /[*?[]/.test(path);
}

/** One level of glob(3). */
function expand(parents: readonly string[], part: string): readonly string[] {
  if (!isPattern(part)) return parents.map((parent) => join(parent, part)).filter((path) => existsSync(path));
  const source = part.replaceAll(/\[!?[^\]]+]|[^\w]/g, (token) => {
    if (token.length > 1) return token.replace('[!', '[^');
    return token === '*' ? '.*' : token === '?' ? '.' : `\\${token}`;
  });
  const form = new RegExp(`^${part.startsWith('.') ? '' : '(?!\\.)'}${source}$`);
  return parents
    .filter((parent) => statSync(parent, { throwIfNoEntry: false })?.isDirectory())
    .flatMap((parent) =>
      readdirSync(parent)
        .filter((name) => form.test(name))
        .toSorted()
        .map((name) => join(parent, name)),
    );
}

function whyNotIncluded(file: string, parents: readonly string[]): string | null {
  if (parents.includes(file)) return `${file} includes itself`;
  return existsSync(file) ? null : `${file} does not exist`;
}
