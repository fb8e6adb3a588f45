/** The HTML of the live page: it is empty, and loads everything else. `monitor`: the address and port for which it signs requests. */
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
<noscript>This page needs JavaScript. <code>ts show server</code> prints the same tables.</noscript>
`;
}

/** The value of `Content-Security-Policy`. Scripts, styles and data come only from this monitor. No other page may frame this one. */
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
