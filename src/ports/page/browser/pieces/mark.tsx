import { SIGNS, type Tone } from './tone.js';

/** A sign in a colour. Its meaning always stands beside it in words, so that readers who hear the page need no sign. */
export function Mark({ tone }: { tone: Tone }) {
  return (
    <span class={`mark ${tone}`} aria-hidden="true">
      {SIGNS[tone]}
    </span>
  );
}
