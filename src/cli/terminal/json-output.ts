// Formats command results, with or without `--json`.

/** The result of a change. `done` is false for a dry run. */
export function renderDone(
  text: string,
  { json, dryRun }: { readonly json?: boolean | undefined; readonly dryRun?: boolean | undefined },
): string {
  return json === true ? renderJson({ done: dryRun !== true, text }) : `${text}\n`;
}

export function renderJson(content: object): string {
  return `${JSON.stringify(content, null, 2)}\n`;
}

/** One document of a stream, in the JSON Lines format. */
export function renderJsonLine(content: object): string {
  return `${JSON.stringify(content)}\n`;
}
