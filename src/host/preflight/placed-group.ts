import type { GroupConfig, MonitorConfig } from '../../config/config.js';
import type { Path } from '../../config/file/path.js';
import type { HostView } from './host-view.js';

/** The configuration, and the host to compare it with. */
export interface Preflight {
  readonly config: MonitorConfig;
  readonly host: HostView;
}

/** A group with a server on this host, and where it stands in the file. */
export interface PlacedGroup {
  readonly group: GroupConfig;
  readonly path: Path;
}
