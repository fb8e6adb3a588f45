// Parsing of untrusted JSON.

/** Returns undefined for invalid JSON, so that one schema check covers both syntax and structure. */
export function parseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}
