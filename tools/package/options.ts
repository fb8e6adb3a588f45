// The command line of `npm run package`.

import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { ROOT } from '../root.js';
import { readManifest } from './checkout.js';
import { ARCHITECTURES, readNode, type Architecture, type NodeBinary } from './node-binary.js';

export const HELP = `Usage: npm run package -- [options]

Builds packages that contain Quorate and a private copy of Node.

Options:
  --format LIST        deb, rpm, image or tree, separated by commas (default: deb,rpm,image).
                       tree is a directory with the files that all formats share
  --node FILE          the Node binary to include (default: the one that runs this build).
                       Repeat it to build for several architectures
  --node-license FILE  Node's LICENSE, if it is not installed with the binary
  --arch LIST          amd64 or arm64, separated by commas (default: that of each --node)
  --output DIRECTORY   where to write the packages (default: dist/packages)
  --set-version X.Y.Z  use this version instead of the one in package.json
  --base-image NAME    the base of the container image (default: Debian 12)
  --fast               compress less, for tests
  --help               show this help

Example: npm run package -- --format deb,rpm --node node-v24.11.0-linux-arm64/bin/node
`;

const FORMATS = ['deb', 'rpm', 'image', 'tree'] as const;
export type Format = (typeof FORMATS)[number];

export interface PackageOptions {
  readonly formats: readonly Format[];
  /** One for each architecture. */
  readonly nodes: readonly NodeBinary[];
  readonly output: string;
  readonly version: string;
  readonly baseImage: string | null;
  readonly isFast: boolean;
}

/** Null for `--help`. Throws on invalid arguments. */
export function readOptions(args: readonly string[], cwd: string): PackageOptions | null {
  const { values } = parseArgs({
    args: [...args],
    options: {
      format: { type: 'string', default: 'deb,rpm,image' },
      node: { type: 'string', multiple: true, default: [process.execPath] },
      'node-license': { type: 'string' },
      arch: { type: 'string' },
      output: { type: 'string', default: join(ROOT, 'dist/packages') },
      'set-version': { type: 'string', default: readManifest().version },
      'base-image': { type: 'string' },
      fast: { type: 'boolean', default: false },
      help: { type: 'boolean', default: false },
    },
  });
  if (values.help) return null;
  const { 'set-version': version, 'node-license': license } = values;
  if (!/^\d+\.\d+\.\d+$/.test(version)) throw new Error(`the version must have the form X.Y.Z, not "${version}"`);
  const formats = choicesIn('--format', values.format, FORMATS);
  const given = values.node.map((file) => readNode(resolve(cwd, file), license && resolve(cwd, license)));
  const wanted = choicesIn('--arch', values.arch ?? given.map(({ arch }) => arch).join(), ARCHITECTURES);
  return {
    formats,
    nodes: wanted.map((arch) => nodeFor(arch, given)),
    output: resolve(cwd, values.output),
    version,
    baseImage: values['base-image'] ?? null,
    isFast: values.fast,
  };
}

function choicesIn<Choice extends string>(flag: string, list: string, choices: readonly Choice[]): readonly Choice[] {
  const words = list.split(',');
  const unknown = words.find((word) => !choices.some((choice) => choice === word));
  if (unknown !== undefined) throw new Error(`${flag} must be one of ${choices.join(', ')}, not "${unknown}"`);
  return choices.filter((choice) => words.includes(choice));
}

function nodeFor(arch: Architecture, given: readonly NodeBinary[]): NodeBinary {
  const [node, second] = given.filter((each) => each.arch === arch);
  if (second !== undefined) throw new Error(`--node names two binaries for ${arch}`);
  if (node !== undefined) return node;
  const release = `node-v${given[0]?.version}-linux-${arch === 'amd64' ? 'x64' : arch}`;
  const others = given.map((each) => `${each.file} is for ${each.arch}`).join(', ');
  throw new Error(
    `a package for ${arch} needs a Node binary for ${arch}, but ${others}.\n` +
      `Download ${release}.tar.xz from https://nodejs.org/dist/, verify and unpack it, and add: --node ${release}/bin/node`,
  );
}
