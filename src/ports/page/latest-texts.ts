/** The latest texts, and the order in which they have changed. */
export interface LatestTexts {
  /** `audience`: the texts that are read together; null for a text that belongs to every audience. */
  set(name: string, audience: string | null, text: string): void;
  /** All texts for this audience that have changed after the change with this number, and the latest number. */
  since(number: number, audience: string | null): { readonly text: string; readonly number: number };
}

/** Starts empty; the first change has the number 1. */
export function createLatestTexts(): LatestTexts {
  const latest = new Map<
    string,
    { readonly audience: string | null; readonly text: string; readonly number: number }
  >();
  let number = 0;
  return {
    set: (name, audience, text) => {
      const key = JSON.stringify([audience, name]);
      if (latest.get(key)?.text === text) return;
      number += 1;
      latest.set(key, { audience, text, number });
    },
    since: (seen, audience) => {
      const isNews = (each: { readonly audience: string | null; readonly number: number }): boolean =>
        each.number > seen && (each.audience === null || each.audience === audience);
      const text = [...latest.values()]
        .filter(isNews)
        .map((each) => each.text)
        .join('');
      return { text, number };
    },
  };
}
