import type { Path } from '../../config/file/path.js';
import { missingIn, type Capability } from './capabilities.js';
import type { Finding } from './finding.js';
import type { PlacedGroup, Preflight } from './placed-group.js';
import { perlFindings } from './program-findings.js';

/** The commands that give an unprivileged monitor its privileged programs. */
export const INSTALL_UNITS =
  'cp /opt/quorate/conf/systemd/* /etc/systemd/system/ && systemctl daemon-reload && systemctl restart quorated';

/** The capabilities that are needed to move an address. */
const FOR_ADDRESSES: readonly Capability[] = ['CAP_NET_ADMIN', 'CAP_NET_RAW'];

/** Rights that the monitor lacks to move addresses, and whether the present user may probe the network. */
export async function rightsFindings({ config, host }: Preflight, placed: PlacedGroup): Promise<readonly Finding[]> {
  const path: Path = [...placed.path, 'virtual_addresses', 0, 'address'];
  const withoutPerl = perlFindings(host, placed);
  if (withoutPerl.length > 0) return withoutPerl;
  const monitor = host.offers('quorate-wire') ? null : await host.monitorBy(config.lockFile);
  const lacking = missingIn(monitor?.capabilities ?? null, FOR_ADDRESSES).join(' and ');
  const problem = `the monitor here (process ${monitor?.pid}) lacks ${lacking}`;
  const ofMonitor = lacking === '' ? [] : [{ path, problem, hint: INSTALL_UNITS, isObstacle: true }];
  return [...ofMonitor, ...ownFindings(path, missingIn(await host.capabilities(), FOR_ADDRESSES))];
}

function ownFindings(path: Path, missing: readonly string[]): Finding[] {
  if (missing.length === 0) return [];
  const problem = `this user lacks ${missing.join(' and ')}, so the network was not asked who has it`;
  return [{ path, problem, hint: 'run this as root', isObstacle: false }];
}
