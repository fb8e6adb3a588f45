import { hostname } from 'node:os';
import { resolve } from 'node:path';
import type { MonitorId } from '../../../../sentinel/index.js';
import { canonicalHost, splitAddress } from '../../../platform/endpoint/host-port.js';
import { AppError, EXIT } from '../../../platform/errors.js';
import type { Io } from '../../terminal/io.js';
import type { PrintOptions } from '../../client/options.js';
import { printableLines } from '../../../platform/values/printable.js';

/** `ts print config SENTINEL_CONF`: turns the configuration of a redis-sentinel into a quorate.yaml. */
export async function printConfig(io: Io, file: string, { host }: PrintOptions): Promise<number> {
  const { readWhatCanBe } = await import('../../../monitor/drop-in/sentinel-conf/read.js');
  const { toMonitorConfig } = await import('../../../monitor/drop-in/sentinel-conf/to-monitor-config.js');
  const { monitorsOf, toQuorateYaml } = await import('../../../monitor/drop-in/sentinel-conf/to-quorate-yaml.js');
  const { resolveHost } = await import('../../../platform/endpoint/resolve-host.js');
  const { localAddressTowards } = await import('../../../platform/endpoint/own-address.js');
  const { conf, refused } = await readWhatCanBe({ args: [file], workingDirectory: resolve('.'), resolveHost });
  const [first] = conf.groups;
  if (first === undefined) {
    const lines = refused.map(({ message }) => message).join('\n');
    throw new AppError('E_CONFIG', `${file} has no \`sentinel monitor\` line that can be read\n${lines}`.trimEnd(), {
      hint: 'Name the file of a redis-sentinel.',
    });
  }
  const config = toMonitorConfig(conf, {
    hostName: hostname(),
    localAddress: await localAddressTowards(first.master),
  });
  const remarks = [...refused.map(({ message }) => message), ...config.warnings];
  const self = host === undefined ? config.monitor : findHost(monitorsOf(config), host);
  io.stdout.write(printableLines(toQuorateYaml({ config, self, remarks })));
  return EXIT.ok;
}

function findHost(monitors: readonly MonitorId[], named: string): MonitorId {
  const address = canonicalHost(named) ?? named;
  const found = monitors.find((monitor) => splitAddress(monitor).host === address);
  if (found !== undefined) return found;
  throw new AppError('E_USAGE', `the file names no monitor on ${named}`, {
    hint: `It names: ${monitors.map((monitor) => splitAddress(monitor).host).join(', ')}.`,
  });
}
