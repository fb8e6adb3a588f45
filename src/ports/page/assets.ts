// The live page's HTML, content security policy and static files.

import { createHash } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { promisify } from 'node:util';
import { gzip } from 'node:zlib';
import { packageFile } from '../../platform/files/package-file.js';

interface PageFile {
  readonly type: string;
  readonly content: Buffer;
  readonly gzipped: Buffer;
}

interface PageFiles {
  /** A hash of all files. It is part of their URLs, so browsers can cache them indefinitely. */
  readonly version: string;
  readonly byName: ReadonlyMap<string, PageFile>;
}

/** `npm run build` bundles the page's modules and libraries into `main.js`. */
const FILES = [
  { name: 'main.js', path: 'dist/page/main.js', type: 'text/javascript; charset=utf-8' },
  { name: 'page.css', path: 'src/ports/page/browser/page.css', type: 'text/css; charset=utf-8' },
  { name: 'icon.svg', path: 'src/ports/page/browser/icon.svg', type: 'image/svg+xml' },
];

export async function readPageFiles(): Promise<PageFiles> {
  const hash = createHash('sha256');
  const byName = new Map<string, PageFile>();
  for (const { name, path, type } of FILES) {
    const content = await readFile(packageFile(path));
    hash.update(name).update(content);
    byName.set(name, { type, content, gzipped: await promisify(gzip)(content) });
  }
  return { version: hash.digest('hex').slice(0, 16), byName };
}

/** An empty shell that loads everything else. `monitor` is the `host:port` that the page signs requests for. */
export function pageHtml(version: string, monitor: string): string {
  const folder = `/page/${version}`;
  return `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<title>Quorate</title>
<link rel="icon" href="${folder}/icon.svg">
<link rel="stylesheet" href="${folder}/page.css">
<script type="module" src="${folder}/main.js"></script>
<body data-monitor="${monitor}">
<noscript>This page requires JavaScript. <code>ts status</code> prints the same information.</noscript>
`;
}

/** The Content-Security-Policy: load resources only from this monitor, and forbid framing. */
export const PAGE_POLICY = [
  "default-src 'none'",
  "script-src 'self'",
  "style-src 'self'",
  "img-src 'self'",
  "connect-src 'self'",
  "base-uri 'none'",
  "form-action 'none'",
  "frame-ancestors 'none'",
  "require-trusted-types-for 'script'",
].join('; ');
