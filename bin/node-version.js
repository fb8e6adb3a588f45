const OLDEST = [20, 19];

/** Why this version of Node cannot run Quorate, and what to do; null if it can. Every program for Node calls this first. */
export function whyTooOld() {
  const [major = 0, minor = 0] = process.versions.node.split('.').map(Number);
  const [oldestMajor, oldestMinor] = OLDEST;
  if (major > oldestMajor || (major === oldestMajor && minor >= oldestMinor)) return null;
  return `Node ${process.versions.node} is too old: install ${OLDEST.join('.')} or newer (docs/start/install.md#node, https://nodejs.org)`;
}
