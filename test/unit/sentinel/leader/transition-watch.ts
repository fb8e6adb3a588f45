import { TRANSITIONS, type Transition } from '../../../../sentinel/leader/transitions.js';
import type { LeadershipState } from '../../../../sentinel/state/leadership.js';

/** Which rows of the transition table were taken, and to which states each of them led. */
export interface TransitionWatch {
  readonly taken: ReadonlyMap<string, ReadonlySet<LeadershipState>>;
  /** Ends the recording. */
  close(): void;
}

export function nameOf({ from, on }: Pick<Transition, 'from' | 'on'>): string {
  return `${from} on ${on}`;
}

/** Records every transition of every core from now on. */
export function watchTransitions(): TransitionWatch {
  const taken = new Map<string, Set<LeadershipState>>();
  const rows: readonly { -readonly [K in keyof Transition]: Transition[K] }[] = TRANSITIONS;
  const acts = rows.map(({ act }) => act);
  for (const row of rows) {
    const { act } = row;
    row.act = (state, leadership, event) => {
      const next = act(state, leadership, event);
      const led = taken.get(nameOf(row)) ?? new Set();
      taken.set(nameOf(row), led.add(next.state));
      return next;
    };
  }
  return {
    taken,
    close: () => {
      for (const [place, row] of rows.entries()) row.act = acts[place] ?? row.act;
    },
  };
}
