import type { CommonOptions } from './session.js';

export interface GroupOptions extends CommonOptions {
  readonly group?: string;
}

export interface ShowOptions extends GroupOptions {
  readonly json?: boolean;
}

export interface ShowServerOptions extends ShowOptions {
  readonly wide?: boolean;
}

export interface WatchOptions extends GroupOptions {
  readonly interval?: string;
}

export interface HistoryOptions extends ShowOptions {
  readonly last?: string;
}

export interface LogOptions extends HistoryOptions {
  readonly follow?: boolean;
}

export interface PrintOptions extends GroupOptions {
  readonly host?: string;
  readonly write?: boolean;
  readonly reload?: boolean;
}

export interface RequestOptions extends CommonOptions {
  readonly data?: string;
}

export interface CheckOptions {
  readonly offline?: boolean;
}

export interface ReplaceOptions extends ShowOptions {
  readonly wait?: string;
}

export interface PauseOptions extends GroupOptions {
  readonly for?: string;
  readonly reason?: string;
}

export interface DryRunOptions extends GroupOptions {
  readonly dryRun?: boolean;
}

export interface ConfirmedOptions extends DryRunOptions, ShowOptions {
  readonly yes?: boolean;
}

export interface FailoverOptions extends ConfirmedOptions {
  readonly force?: boolean;
  readonly acceptLoss?: string;
  readonly at?: string;
  readonly here?: boolean;
}

export interface DrainOptions extends ShowOptions {
  readonly check?: boolean;
  readonly owner?: string;
  readonly reason?: string;
  readonly force?: boolean;
}

export interface RollingOptions extends ReplaceOptions, DryRunOptions {
  readonly resume?: string;
}

export interface RunOptions extends GroupOptions {
  readonly standby?: boolean;
  readonly signal?: string;
  readonly hook?: string;
  readonly url?: string;
  readonly every?: string;
  readonly health?: string;
  readonly name?: string;
  readonly role?: string;
  readonly fingerprint?: readonly string[];
}
