// Inspects the Node binary that goes into a package. It is never run, because it may be for another architecture.

import { existsSync, readFileSync, realpathSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { readManifest } from './checkout.js';

export const ARCHITECTURES = ['amd64', 'arm64'] as const;
export type Architecture = (typeof ARCHITECTURES)[number];

export interface NodeBinary {
  readonly file: string;
  readonly licenseFile: string;
  readonly version: string;
  readonly arch: Architecture;
  /** The shared libraries that it needs, and their Debian packages. */
  readonly libraries: readonly { readonly soname: string; readonly debianPackage: string }[];
  /** The oldest glibc that it runs with, such as `2.28`. */
  readonly glibc: string;
}

/** `e_machine` in the ELF header. */
const MACHINES: Readonly<Record<number, Architecture>> = { 62: 'amd64', 183: 'arm64' };
/** The libraries that official builds use. Every distribution has them. */
const SYSTEM_LIBRARIES = {
  libc6: /^(?:ld-linux|lib(?:c|dl|m|pthread|rt)\.so)/,
  'libstdc++6': /^libstdc\+\+\.so/,
  'libgcc-s1': /^libgcc_s\.so/,
  libatomic1: /^libatomic\.so/,
};
/** Relative to the binary: in an official archive, and in a distribution's package. */
const LICENSE_FILES = ['../LICENSE', '../share/doc/nodejs/LICENSE', '../share/doc/nodejs/copyright'];
const USE_OFFICIAL = 'Pass bin/node of an official Linux build from https://nodejs.org/dist/ with --node.';

/** Throws if the binary cannot be shipped. */
export function readNode(file: string, license?: string): NodeBinary {
  const elf = readFileSync(file);
  const isElf = elf.length > 64 && elf.toString('latin1', 0, 6) === '\x7fELF\x02\x01';
  const arch = isElf ? MACHINES[elf.readUInt16LE(18)] : undefined;
  if (arch === undefined) throw new Error(`${file} is not a Linux program for amd64 or arm64. ${USE_OFFICIAL}`);
  const { needed, strings } = dynamicSectionOf(elf);
  const libraries = needed.map((soname) => {
    const [debianPackage] = Object.entries(SYSTEM_LIBRARIES).find(([, pattern]) => pattern.test(soname)) ?? [];
    if (debianPackage !== undefined) return { soname, debianPackage };
    throw new Error(`${file} needs ${soname}, which a host may not have. ${USE_OFFICIAL}`);
  });
  const version = versionOf(elf);
  const oldest = readManifest().engines.node.replace('>=', '');
  if (version === null || compareVersions(version, oldest) < 0)
    throw new Error(`${file} is not Node ${oldest} or later. ${USE_OFFICIAL}`);
  const glibcs = [...strings.matchAll(/GLIBC_([\d.]+)/g)].map(([, each = '']) => each);
  const glibc = glibcs.toSorted(compareVersions).at(-1) ?? '2';
  return { file, licenseFile: license ?? licenseBeside(file), version, arch, libraries, glibc };
}

/** The `DT_NEEDED` entries, and the string table that also holds the symbol versions. See elf(5). */
function dynamicSectionOf(elf: Buffer): { readonly needed: readonly string[]; readonly strings: string } {
  const [SHT_DYNAMIC, DT_NEEDED, HEADER_BYTES, ENTRY_BYTES] = [6, 1, 64, 16];
  const word = (bytes: Buffer, at: number): number => Number(bytes.readBigUInt64LE(at));
  const sections = Array.from({ length: elf.readUInt16LE(60) }, (_, index) => {
    const header = elf.subarray(word(elf, 40) + index * HEADER_BYTES);
    const content = elf.subarray(word(header, 24), word(header, 24) + word(header, 32));
    return { type: header.readUInt32LE(4), link: header.readUInt32LE(40), content };
  });
  const dynamic = sections.find(({ type }) => type === SHT_DYNAMIC);
  if (dynamic === undefined) return { needed: [], strings: '' };
  const strings = sections[dynamic.link]?.content.toString('latin1') ?? '';
  const needed = Array.from({ length: dynamic.content.length / ENTRY_BYTES }, (_, index) => index * ENTRY_BYTES)
    .filter((at) => word(dynamic.content, at) === DT_NEEDED)
    .map((at) => word(dynamic.content, at + 8))
    .map((start) => strings.slice(start, strings.indexOf('\0', start)));
  return { needed, strings };
}

/** From the name that Node's inspector reports. */
function versionOf(elf: Buffer): string | null {
  for (let at = elf.indexOf('node.js/v'); at >= 0; at = elf.indexOf('node.js/v', at + 1)) {
    const [version] = /\d+\.\d+\.\d+/.exec(elf.toString('latin1', at, at + 24)) ?? [];
    if (version !== undefined) return version;
  }
  return null;
}

function compareVersions(a: string, b: string): number {
  return a.localeCompare(b, 'en', { numeric: true });
}

function licenseBeside(file: string): string {
  const found = LICENSE_FILES.map((path) => join(dirname(realpathSync(file)), path)).find(existsSync);
  if (found !== undefined) return found;
  throw new Error(`the license of ${file} is not installed with it. Pass Node's LICENSE file with --node-license.`);
}
