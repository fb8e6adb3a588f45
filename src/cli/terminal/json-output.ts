/** The result of a change: its text, or the same as JSON. */
export function renderDone(
  text: string,
  { json, dryRun }: { readonly json?: boolean | undefined; readonly dryRun?: boolean | undefined },
): string {
  return json === true ? renderJson({ done: dryRun !== true, text }) : `${text}\n`;
}

/** Every `--json` output: indented, ended by a newline. */
export function renderJson(content: object): string {
  return `${JSON.stringify(content, null, 2)}\n`;
}
