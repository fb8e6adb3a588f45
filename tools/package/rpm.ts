// The RPM.

import { copyFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { DESCRIPTION, SUMMARY, readManifest, readSource, runTool } from './checkout.js';
import { DOCS, HOME, maintainerScript, programNames, writeFile, writeTree, type Build } from './tree.js';

/** `$1` is the number of versions that remain installed. In an upgrade, `%post` runs before the old files are deleted. */
const SCRIPTS = {
  '%pre': 'require_level',
  '%post': 'configure',
  '%preun': 'if [ "$1" = 0 ]; then stop_services; open_ports; unlink_ts; fi',
  '%postun': 'if [ "$1" = 0 ]; then reload_units; purge; fi',
  '%triggerin -- moreutils': 'link_ts',
  '%triggerpostun -- moreutils': 'link_ts',
};

export function buildRpm(build: Build): string {
  const { version, node, output, scratch } = build;
  const tree = join(scratch, 'tree');
  writeTree(tree, build);
  rmSync(join(tree, 'usr/share/zsh/vendor-completions'), { recursive: true });
  const specFile = join(scratch, 'quorate.spec');
  writeFile(specFile, spec(build));
  const arch = node.arch === 'amd64' ? 'x86_64' : 'aarch64';
  const places = ['--buildroot', tree, '--define', `_topdir ${scratch}`, '--define', `_dbpath ${scratch}/db`];
  runTool('rpmbuild', ['-bb', '--target', `${arch}-linux`, ...places, specFile]);
  const name = `quorate-${version}-1.${arch}.rpm`;
  copyFileSync(join(scratch, 'RPMS', arch, name), join(output, name));
  return join(output, name);
}

function spec(build: Build): string {
  const scripts = Object.entries(SCRIPTS).map(
    ([section, body]) => `${section}\n${maintainerScript(body).replaceAll('%', '%%')}`,
  );
  return `%define _binary_payload ${build.isFast ? 'w1.zstdio' : 'w6T0.xzdio'}
%define _build_id_links none

Name: quorate
Version: ${build.version}
Release: 1
Summary: ${SUMMARY.charAt(0).toUpperCase()}${SUMMARY.slice(1)}
License: ${readManifest().license}
AutoReqProv: no
Requires: ${requirements(build).join(', ')}
Requires(pre,post,preun,postun): /usr/bin/perl, coreutils, grep, systemd

%description
${DESCRIPTION.join('\n')}

${scripts.join('\n')}
%files
%defattr(-,root,root,-)
/usr/bin/*
/${HOME}
/usr/lib/systemd/system/quorate*
/usr/lib/systemd/system/nftables.service.d/*
/usr/lib/systemd/system/multi-user.target.wants/*
/usr/lib/sysusers.d/*
/usr/share/bash-completion/completions/*
/${DOCS}
/usr/share/man/man*/*
/usr/share/zsh/site-functions/*
`;
}

/** Names files and capabilities where it can, because the names of packages differ between distributions. */
function requirements({ node }: Build): readonly string[] {
  const sources = programNames().map((name) => readSource(`bin/${name}`));
  const modules = sources.flatMap((text) => [...text.matchAll(/^use ([\w:]+)/gm)].map(([, name]) => `perl(${name})`));
  const libraries = node.libraries.map(({ soname }) => `${soname}()(64bit)`);
  const programs = ['/usr/bin/perl', '/usr/bin/setsid', 'coreutils', 'grep', 'nftables', 'systemd'];
  return [`libc.so.6(GLIBC_${node.glibc})(64bit)`, ...libraries, ...programs, ...new Set(modules)];
}
