import type { ServerId } from '../../../../sentinel/index.js';
import type { Problem } from '../agent-protocol.js';
import type { Site } from './site.js';

/** The problem of a database that is not a copy of the one on `other`. */
export function otherCluster({ dataDir }: Site, other: ServerId): Problem {
  const detail = `its database is not a copy of that of ${other} (another system identifier). If you do not need it, stop the server and empty ${dataDir}: then it is cloned`;
  return { fault: 'other-cluster', detail };
}

/** The problem of a data directory with files that are no database. */
export function notEmpty({ dataDir }: Site): Problem {
  return {
    fault: 'not-ready',
    detail: `${dataDir} holds no database, but is not empty. Empty it: then the server is cloned`,
  };
}
