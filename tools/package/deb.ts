// The Debian package.

import { createHash } from 'node:crypto';
import { lstatSync, mkdirSync, readFileSync, readdirSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { DESCRIPTION, SUMMARY, readSource, runTool } from './checkout.js';
import { DOCS, compress, maintainerScript, writeFile, writeTree, type Build } from './tree.js';

/** The order of the calls is in the Debian Policy Manual, chapter 6. */
const SCRIPTS = {
  preinst: `case "$1" in
  install | upgrade) require_level ;;
esac`,
  postinst: `case "$1" in
  configure) configure ;;
  # The services have to return to the old files only if they have left them.
  abort-upgrade) if [ -e $RESTARTED ]; then restart_services; await_vote; fi ;;
  triggered) link_ts ;;
esac`,
  prerm: `case "$1" in
  remove) stop_services; open_ports; unlink_ts ;;
esac`,
  postrm: `case "$1" in
  # The new files are unpacked, and dpkg is about to delete the old modules, which the services load on demand.
  upgrade) restart_services ;;
  remove) reload_units ;;
  purge) purge ;;
esac`,
};

export function buildDeb(build: Build): string {
  const { version, node, output, scratch, isFast } = build;
  const tree = join(scratch, 'tree');
  const write = (path: string, content: string | Buffer, mode?: number) => writeFile(join(tree, path), content, mode);
  writeTree(tree, build);
  rmSync(join(tree, 'usr/share/zsh/site-functions'), { recursive: true });
  // Debian 12's tools expect units below /lib.
  mkdirSync(join(tree, 'lib'));
  renameSync(join(tree, 'usr/lib/systemd'), join(tree, 'lib/systemd'));
  write(`${DOCS}/changelog.gz`, compress(changelog(version)));
  write('usr/share/lintian/overrides/quorate', readSource('tools/package/lintian-overrides'));

  const files = readdirSync(tree, { recursive: true, encoding: 'utf8' })
    .filter((path) => lstatSync(join(tree, path)).isFile() && !path.startsWith(`${DOCS}/conf/`))
    .toSorted();
  const md5 = (path: string) =>
    createHash('md5')
      .update(readFileSync(join(tree, path)))
      .digest('hex');
  const sizeKib = files.reduce((sum, path) => sum + Math.ceil(lstatSync(join(tree, path)).size / 1024), 0);
  write('DEBIAN/md5sums', files.map((path) => `${md5(path)}  ${path}\n`).join(''));
  write('DEBIAN/control', control(build, sizeKib));
  write('DEBIAN/triggers', 'interest-noawait /usr/bin/ts\n');
  for (const [name, body] of Object.entries(SCRIPTS))
    write(`DEBIAN/${name}`, `#!/bin/sh\nset -e\n\n${maintainerScript(body)}`, 0o755);

  const file = join(output, `quorate_${version}_${node.arch}.deb`);
  runTool('dpkg-deb', ['--root-owner-group', ...(isFast ? ['-Zzstd', '-z1'] : ['-Zxz']), '--build', tree, file]);
  return file;
}

/** The scripts and helpers otherwise need only essential packages, such as perl-base. */
function control({ version, node }: Build, sizeKib: number): string {
  const libraries = new Set(node.libraries.map(({ debianPackage }) => debianPackage));
  const depends = [...libraries].toSorted().map((name) => (name === 'libc6' ? `libc6 (>= ${node.glibc})` : name));
  return `Package: quorate
Version: ${version}
Architecture: ${node.arch}
Maintainer: ${maintainer()}
Installed-Size: ${sizeKib}
Depends: ${[...depends, 'nftables', 'systemd | systemd-standalone-sysusers'].join(', ')}
Section: admin
Priority: optional
Description: ${SUMMARY}
${DESCRIPTION.map((line) => ` ${line}\n`).join('')}`;
}

function changelog(version: string): string {
  const date = new Date().toUTCString().replace('GMT', '+0000');
  return `quorate (${version}) stable; urgency=medium\n\n  * See CHANGELOG.md.\n\n -- ${maintainer()}  ${date}\n`;
}

/** These are the variables that Debian's own tools read. */
function maintainer(): string {
  const { DEBFULLNAME = 'The Quorate authors', DEBEMAIL = 'maintainers@quorate.invalid' } = process.env;
  return `${DEBFULLNAME} <${DEBEMAIL}>`;
}
