/** Reads a document of the monitor. It has the right form, because this page belongs to the same version. */
export function readDocument<T>(text: string): T {
  const document: unknown = JSON.parse(text);
  return document as T;
}
