// The container image: docker/Dockerfile, with a prepared tree in place of its build stage.

import { spawnSync } from 'node:child_process';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from '../root.js';
import { runTool } from './checkout.js';
import { writeTree, type Build } from './tree.js';

const DEBIAN = 'docker.io/library/debian:12-slim';

/** Leaves the image in Podman's storage, and returns an archive for `docker load` or `podman load`. */
export function buildImage(build: Build): string {
  const { version, node, output, scratch } = build;
  const stage = join(scratch, 'stage');
  writeTree(join(stage, 'tree'), build);
  const tag = `quorate:${version}`;
  const base = ['--build-arg', `BASE_IMAGE=${build.baseImage ?? debianImage(build)}`];
  const sources = ['--build-context', `build=${stage}`, '--file', join(ROOT, 'docker/Dockerfile'), stage];
  // With this isolation the build also works where containers cannot be started.
  runTool('podman', ['build', '--isolation=chroot', `--arch=${node.arch}`, '--tag', tag, ...base, ...sources]);
  const file = join(output, `quorate_${version}_${node.arch}.image.tar`);
  rmSync(file, { force: true });
  runTool('podman', ['save', '--output', file, tag]);
  return file;
}

/** The official image or, without access to it, a minimal system from Debian's packages. */
function debianImage({ node, scratch }: Build): string {
  const succeeds = (...args: string[]): boolean => spawnSync('podman', args).status === 0;
  runTool('podman', ['--version']);
  if (succeeds('pull', `--arch=${node.arch}`, DEBIAN)) return DEBIAN;
  const own = `localhost/quorate-debian:12-${node.arch}`;
  process.stderr.write(`package: cannot pull ${DEBIAN}; using ${own}, made with debootstrap\n`);
  if (succeeds('image', 'exists', own)) return own;
  const [root, archive] = [join(scratch, 'debian'), join(scratch, 'debian.tar')];
  const words = ['--variant=minbase', '--include=nftables', `--arch=${node.arch}`, 'bookworm', root];
  // Its mounts must not outlast an interruption.
  runTool('unshare', ['--mount', 'debootstrap', ...words]);
  const unneeded = ['var/cache/apt', 'var/lib/apt/lists', 'usr/share/locale'].map((path) => `--exclude=./${path}/*`);
  runTool('tar', ['--create', '--file', archive, '--directory', root, ...unneeded, '.']);
  runTool('podman', ['import', `--arch=${node.arch}`, archive, own]);
  return own;
}
