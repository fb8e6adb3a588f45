// Extracts links, code and anchors from Markdown, for the documentation tests.

/** The targets of the links of a page, without those in code. */
export function linksOf(text: string): string[] {
  return [...prose(text).matchAll(/\]\(([^)\s]+)\)/g)].map((match) => match[1] ?? '');
}

/** The inline code of a page. Line breaks in it become spaces. */
export function inlineCode(text: string): string[] {
  return [...withoutBlocks(text).matchAll(/`([^`]+)`/g)].map((match) => (match[1] ?? '').replaceAll(/\s+/g, ' '));
}

/** The contents of the code blocks of one language. An empty `language` means blocks without a language. */
export function fencedBlocks(text: string, language: string): string[] {
  const blocks = text.matchAll(/^( *)```(\w*)\n([\s\S]*?)^ *```$/gm);
  return [...blocks].filter((match) => match[2] === language).map((match) => match[3] ?? '');
}

/** The anchors of the headings of a page. */
export function headingIds(text: string): string[] {
  return [...withoutBlocks(text).matchAll(/^#+ (.+)$/gm)].map((match) =>
    (match[1] ?? '')
      .toLowerCase()
      .replaceAll(/[^\w\s-]/g, '')
      .trim()
      .replaceAll(/\s/g, '-'),
  );
}

function withoutBlocks(text: string): string {
  return text.replaceAll(/^ *```[\s\S]*?^ *```$/gm, '');
}

function prose(text: string): string {
  return withoutBlocks(text).replaceAll(/`[^`]+`/g, '');
}
