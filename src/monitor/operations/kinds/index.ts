// All kinds of operations. To add one, list it here and in OPERATION_KINDS.

import type { OperationKind } from '../../../api/operation.js';
import type { Kind } from './kind.js';
import { DRAIN, UNDRAIN } from './drain.js';
import { ADD_HOST, REMOVE_HOST, REPLACE_HOST } from './members.js';
import { REBALANCE } from './rebalance.js';
import { RELEASE } from './release.js';
import { REINIT, RESTART } from './restart.js';
import { ADOPT, END_RESTORE, RESTORE } from './restore.js';
import { ROLLING } from './rolling.js';
import { ROTATE } from './rotate.js';
import { SET_SERVERS } from './set-servers.js';
import { REJOIN, SWITCHOVER } from './switchover.js';

const SUBMITTED: Readonly<Record<OperationKind, Kind>> = {
  restore: RESTORE,
  adopt: ADOPT,
  reinit: REINIT,
  restart: RESTART,
  drain: DRAIN,
  undrain: UNDRAIN,
  rolling: ROLLING,
  rebalance: REBALANCE,
  switchover: SWITCHOVER,
  rejoin: REJOIN,
  rotate: ROTATE,
  release: RELEASE,
  'add-host': ADD_HOST,
  'remove-host': REMOVE_HOST,
  'replace-host': REPLACE_HOST,
  'set-servers': SET_SERVERS,
};

export const KINDS: ReadonlyMap<string, Kind> = new Map([...Object.entries(SUBMITTED), ['end-restore', END_RESTORE]]);
