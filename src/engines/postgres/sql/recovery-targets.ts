/**
 * The settings that end a recovery before the end of the WAL, each with the value that switches it off. A restore leaves
 * them behind. A primary ignores them, but a standby goes on receiving and acknowledging WAL that it will never replay.
 */
export const NO_RECOVERY_TARGET: Readonly<Record<string, string>> = {
  recovery_target: '',
  recovery_target_lsn: '',
  recovery_target_name: '',
  recovery_target_time: '',
  recovery_target_xid: '',
  recovery_target_timeline: 'latest',
};

/** SQL for the name of such a setting that is in force; null if there is none. */
export const RECOVERY_TARGET_IN_FORCE = `case ${Object.entries(NO_RECOVERY_TARGET)
  .map(([name, off]) => `when current_setting('${name}', true) <> '${off}' then '${name}'`)
  .join(' ')} end`;
