import { dirname } from 'node:path';
import type { GroupConfig, MonitorConfig } from '../../config/config.js';
import { toSeconds } from '../../platform/values/times.js';
import { sharedSettings, type Settings } from './settings.js';

/**
 * The configuration with which a monitor runs, for those who are asked for help. It names every value that is shown, so
 * that a new key stays hidden until somebody decides that it holds no secret. URLs and commands may hold one.
 */
export function shownConfig(config: MonitorConfig): Settings {
  const { lostAndFound, tls } = config;
  return {
    name: config.name,
    address: config.address,
    resp_port: config.respPort,
    http_port: config.httpPort,
    http_names: config.httpNames,
    data_dir: dirname(config.stateFile),
    peers: config.peers,
    secrets: config.secrets.length,
    has_password: config.password !== null,
    tls: tls === null ? null : { plaintext: tls.acceptsPlain ? 'accept' : 'refuse' },
    lost_and_found:
      lostAndFound === null ? null : { retention: toSeconds(lostAndFound.keepMs), max_bytes: lostAndFound.maxBytes },
    notifications: Object.entries(config.notifications).flatMap(([way, settings]) => (settings === null ? [] : [way])),
    log_level: config.logLevel,
    groups: config.groups.map(shownGroup),
  };
}

function shownGroup(group: GroupConfig): Settings {
  const { name, auth, tls } = group;
  return {
    name,
    ...sharedSettings(group),
    auth: auth === null ? null : { user: auth.user, has_password: auth.password !== null },
    tls: tls === null ? null : { verify: tls.isVerified, has_certificate: tls.cert !== null },
  };
}
