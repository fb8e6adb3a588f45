/** The options that belong to single commands. */
export const OPTIONS = {
  group: { flags: '--group <name>', summary: 'only this group' },
  wide: { flags: '--wide', summary: 'also the replication lag' },
  interval: { flags: '--interval <seconds>', summary: 'time between two questions; default 1' },
  json: { flags: '--json', summary: 'the same as JSON' },
  last: { flags: '--last <count>', summary: 'how many entries, at most 1000; default 100' },
  follow: { flags: '--follow', summary: 'go on with new events' },
  for: { flags: '--for <duration>', summary: 'how long, such as 30m; then it ends by itself' },
  reason: { flags: '--reason <text>', summary: 'why; shown to other operators' },
  'accept-loss': { flags: '--accept-loss <bytes>', summary: 'how many bytes of acknowledged writes may be lost' },
  'yes-lose-history': { flags: '--yes-lose-history', summary: 'confirm that writes are destroyed' },
  sql: { flags: '--sql', summary: 'print the lost rows as SQL; on the host that keeps them' },
  csv: { flags: '--csv <table>', summary: 'print the lost rows of this table as CSV' },
  'dry-run': { flags: '--dry-run', summary: 'only say what would be done' },
  at: { flags: '--at <time>', summary: 'wait until then, such as 03:00' },
  force: { flags: '--force', summary: 'override the refusal' },
  yes: { flags: '--yes', summary: 'confirm the change' },
  here: { flags: '--here', summary: 'move every master that is on this host' },
  offline: { flags: '--offline', summary: 'check only the file, not this host' },
  host: { flags: '--host <address>', summary: 'the file of this host' },
  write: { flags: '--write', summary: "show what changes in this host's file, and write it" },
  reload: { flags: '--reload', summary: 'then make keepalived read it' },
  data: { flags: '--data <json>', summary: 'the body of the request; default {}' },
  wait: { flags: '--wait <seconds>', summary: 'how long to wait until all is well; default 600' },
  check: { flags: '--check', summary: 'only say whether it is safe to restart now' },
  owner: { flags: '--owner <name>', summary: 'who holds the drain; default: your user name' },
  resume: { flags: '--resume <hosts>', summary: 'continue a run with these hosts, separated by commas' },
  standby: { flags: '--standby', summary: 'run it on standbys, too; restart it for a new role' },
  signal: { flags: '--signal <name>', summary: 'tell a standby by this signal that it leads' },
  hook: { flags: '--hook <program>', summary: 'tell it of each new role by running this' },
  url: { flags: '--url <url>', summary: 'tell it of each new role by a POST to this' },
  every: { flags: '--every <duration>', summary: 'run it on the leader at each multiple of this time' },
  health: { flags: '--health <url>', summary: 'end it if this URL fails for 5 s' },
  name: { flags: '--name <name>', summary: 'a name that no other member has' },
  role: { flags: '--role <role>', summary: 'what it is for; the same on all members' },
  fingerprint: { flags: '--fingerprint <file...>', summary: 'files that must be the same on all members' },
  seeds: { flags: '--seeds <count>', summary: 'how many worlds to simulate; default 100' },
  from: { flags: '--from <seed>', summary: 'the first seed; default 1' },
  seed: { flags: '--seed <seed>', summary: 'only this seed' },
  jobs: { flags: '--jobs <count>', summary: 'how many worlds at the same time; default: one a core' },
  monitors: { flags: '--monitors <count>', summary: 'how many monitors each world has, 2 to 7' },
  servers: { flags: '--servers <count>', summary: 'how many servers each world has' },
  mixed: { flags: '--mixed', summary: 'all kinds of worlds in turn' },
  trace: { flags: '--trace', summary: 'print all that happens in the last world' },
} as const;

/** The options of every command. */
export const COMMON_OPTIONS = {
  monitor: { flags: '--monitor <host[:port]>', summary: 'ask this monitor; may be repeated' },
  config: { flags: '--config <file>', summary: 'find monitors and secret in this file' },
  color: { flags: '--color <when>', summary: 'colours: auto, always or never' },
} as const;

export type OptionName = keyof typeof OPTIONS;

/** One command as the help and the shell's completion show it. */
export interface CommandEntry {
  readonly name: string;
  /** As commander writes it: `<required>`, `[optional]`, `<several...>`, or two of them. */
  readonly argument: string | null;
  readonly summary: string;
  readonly example: string;
  readonly options: readonly OptionName[];
  /** The monitors may go on with the command when `ts` was interrupted. */
  readonly isChange?: true;
}
