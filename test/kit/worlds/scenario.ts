// Reads, runs and rewrites scenario files. A file consists of blocks of commands, each followed by `----` and its
// expected output.

import { readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Interpreter } from './scenario-interpreter.js';

export interface Scenario {
  readonly path: string;
  readonly blocks: readonly Block[];
}

interface Block {
  readonly comment: readonly string[];
  readonly lines: readonly string[];
  readonly expected: string;
}

const SEPARATOR = '----';

/** Every scenario below the folder. */
export function readScenarios(folder: string): readonly Scenario[] {
  const names = readdirSync(folder, { encoding: 'utf8', recursive: true }).filter((name) => name.endsWith('.txt'));
  return names.toSorted().map((name) => readScenario(join(folder, name)));
}

/** Plays all blocks in one world. Returns each block with its actual output. */
export function play(scenario: Scenario): readonly (Block & { readonly actual: string })[] {
  const interpreter = new Interpreter();
  return scenario.blocks.map((block) => ({ ...block, actual: interpreter.run(block.lines) }));
}

/** Replaces the expected output in the file with the actual output. */
export function rewrite(scenario: Scenario): void {
  const blocks = play(scenario).map(({ comment, lines, actual }) =>
    [...comment, ...lines, SEPARATOR, actual, ''].join('\n'),
  );
  writeFileSync(scenario.path, blocks.join('\n'));
}

function readScenario(path: string): Scenario {
  const texts = readFileSync(path, 'utf8').trim().split(/\n\n+/);
  return { path, blocks: texts.map(readBlock) };
}

function readBlock(text: string): Block {
  const all = text.split('\n');
  const end = all.indexOf(SEPARATOR);
  const head = end < 0 ? all : all.slice(0, end);
  const expected = end < 0 ? '' : all.slice(end + 1).join('\n');
  return { comment: head.filter(isComment), lines: head.filter((line) => !isComment(line)), expected };
}

function isComment(line: string): boolean {
  return line.startsWith('#');
}
