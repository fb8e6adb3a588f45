// The status banner at the top of the page, and the severity icon.

import type { ComponentChildren } from 'preact';
import type { Severity } from '../../../api/severity.js';
import { SYMBOLS, type Summary } from './summary.js';

/** A headline, with a line of detail below it. */
export function Banner({ severity, text, children }: Summary & { children: ComponentChildren }) {
  return (
    <section class={`banner ${severity}`}>
      <Icon severity={severity} />
      <div>
        <h1 aria-live="polite">{text}</h1>
        <p>{children}</p>
      </div>
    </section>
  );
}

/** Hidden from screen readers, because the text beside it always says the same. */
export function Icon({ severity }: { severity: Severity }) {
  return (
    <span class={`icon ${severity}`} aria-hidden="true">
      {SYMBOLS[severity]}
    </span>
  );
}
