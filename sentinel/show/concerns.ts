import type { View } from '../model/message.js';
import type { Concern } from '../model/report.js';
import type { Note } from './note.js';

/** The concerns of a server, if the monitor still gets answers from it. */
export function concernsIn({ concerns = [], isDown, evidence, fault }: View): readonly Concern[] {
  const isOnlyFenced = evidence === 'fenced' || evidence === 'unfence-failed';
  return (isDown && !isOnlyFenced) || fault !== null ? [] : concerns;
}

/** One note for each problem, however many servers and monitors report it. */
export function concernNotes(views: readonly View[]): readonly Note[] {
  const texts = views.flatMap(concernsIn).flatMap(({ text }) => text ?? []);
  return [...new Set(texts)].toSorted().map((problem) => ({ kind: 'concern', problem }));
}
