// The Node version check that every launcher runs first.

const OLDEST = [20, 19];

/** An error message, or null if this version is supported. */
export function whyTooOld() {
  const [major = 0, minor = 0] = process.versions.node.split('.').map(Number);
  const [oldestMajor, oldestMinor] = OLDEST;
  if (major > oldestMajor || (major === oldestMajor && minor >= oldestMinor)) return null;
  return `Node ${process.versions.node} is too old: install ${OLDEST.join('.')} or newer (docs/start/install.md#node, https://nodejs.org)`;
}
