// `ts print config`: converts a sentinel.conf to a quorate.yaml.

import type { MonitorId } from '../../../../sentinel/index.js';
import { canonicalHost, splitAddress } from '../../../platform/endpoint/host-port.js';
import { AppError, EXIT } from '../../../platform/errors.js';
import type { Io } from '../../terminal/io.js';
import { renderJson } from '../../terminal/json-output.js';
import { printableLines } from '../../../platform/values/printable.js';

export async function printConfig(
  io: Io,
  file: string,
  { host, json }: { readonly host: string | undefined; readonly json: boolean | undefined },
): Promise<number> {
  const { readConfigFile } = await import('../../../config/read.js');
  const { readSentinelConf } = await import('../../../config/sentinel-conf/read.js');
  const { ownerOf, toQuorateYaml } = await import('../../../config/sentinel-conf/to-quorate-yaml.js');
  const { resolveHost } = await import('../../../platform/endpoint/resolve-host.js');
  const { localAddressTowards } = await import('../../../platform/endpoint/own-address.js');
  const hint = 'Specify a Redis Sentinel configuration file.';
  const conf = await readSentinelConf(file, { readText: (path) => readConfigFile(path, hint).text, resolveHost });
  const [first] = conf.groups.values();
  if (first === undefined) {
    const reasons = conf.omitted.filter((text) => text.startsWith('sentinel monitor'));
    throw new AppError('E_CONFIG', [`${file} has no valid \`sentinel monitor\` line`, ...reasons].join('\n'), { hint });
  }
  const owner = ownerOf(conf, await localAddressTowards(splitAddress(first.master).host));
  const monitors = [...new Set([owner, ...conf.peers])];
  const self = host === undefined ? owner : findHost(monitors, host);
  const text = printableLines(toQuorateYaml(conf, self, monitors));
  io.stdout.write(json === true ? renderJson({ text }) : text);
  return EXIT.ok;
}

function findHost(monitors: readonly MonitorId[], named: string): MonitorId {
  const address = canonicalHost(named) ?? named;
  const found = monitors.find((monitor) => splitAddress(monitor).host === address);
  if (found !== undefined) return found;
  throw new AppError('E_USAGE', `the file lists no monitor on ${named}`, {
    hint: `It lists: ${monitors.map((monitor) => splitAddress(monitor).host).join(', ')}.`,
  });
}
