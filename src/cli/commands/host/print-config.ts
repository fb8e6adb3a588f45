// `ts print config`: converts a sentinel.conf or a keepalived.conf to a quorate.yaml.

import { hostname } from 'node:os';
import type { MonitorId } from '../../../../sentinel/index.js';
import { convertKeepalivedConf, isKeepalivedConf } from '../../../config/keepalived-conf/convert.js';
import { readConfigFile } from '../../../config/read.js';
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
  const source = { file, text: readConfigFile(file, 'Specify a sentinel.conf or a keepalived.conf.').text };
  const [shortName = ''] = hostname().split('.');
  // The file from a keepalived.conf is the same for every host.
  const text = printableLines(
    isKeepalivedConf(source) ? convertKeepalivedConf(source, shortName) : await convertSentinelConf(file, host),
  );
  io.stdout.write(json === true ? renderJson({ text }) : text);
  return EXIT.ok;
}

async function convertSentinelConf(file: string, host: string | undefined): Promise<string> {
  const { isWildcard, readDeployment } = await import('../../../config/sentinel-conf/deployment.js');
  const { toQuorateYaml } = await import('../../../config/sentinel-conf/to-quorate-yaml.js');
  const deployment = await readDeployment(file);
  const { conf, monitors, self: owner } = deployment;
  const self = host === undefined ? owner : findHost(monitors, host);
  // The addresses of the owner mean nothing on another host.
  const [only = '::', second] = conf.bind;
  const bind = self === owner || second !== undefined || isWildcard(only) ? conf.bind : [splitAddress(self).host];
  return toQuorateYaml({ ...deployment, self, conf: { ...conf, bind } });
}

function findHost(monitors: readonly MonitorId[], named: string): MonitorId {
  const address = canonicalHost(named) ?? named;
  const found = monitors.find((monitor) => splitAddress(monitor).host === address);
  if (found !== undefined) return found;
  throw new AppError('E_USAGE', `the file lists no monitor on ${named}`, {
    hint: `It lists: ${monitors.map((monitor) => splitAddress(monitor).host).join(', ')}.`,
  });
}
