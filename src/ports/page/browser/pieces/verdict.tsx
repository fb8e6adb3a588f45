import type { ComponentChildren } from 'preact';
import { Mark } from './mark.js';
import type { Summary } from './summary.js';

/** The first thing to read, in large letters, and below it a line that says more. */
export function Verdict({ tone, text, children }: Summary & { children: ComponentChildren }) {
  return (
    <section class={`verdict ${tone}`}>
      <Mark tone={tone} />
      <div>
        <h1 aria-live="polite">{text}</h1>
        <p>{children}</p>
      </div>
    </section>
  );
}
