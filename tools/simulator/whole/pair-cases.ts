// The cases of `npm run simulate -- --pairs`: each step of each operation, with each second command.

export interface Command {
  /** `TIME` stands for a time in three seconds. */
  readonly line: string;
  /** How many steps the monitors run for it on a healthy cluster; 0 if it is no operation. */
  readonly steps: number;
  /** What it needs in order to do anything. */
  readonly after?: string;
}

const MAIN = '--group telemetry --yes --timeout 60';

export const COMMANDS: readonly Command[] = [
  { line: `restore latest ${MAIN}`, steps: 11 },
  { line: `adopt 10.0.0.2 ${MAIN}`, steps: 10 },
  { line: `reinit 10.0.0.3 ${MAIN}`, steps: 2 },
  { line: `restart ${MAIN}`, steps: 5 },
  { line: `restart 10.0.0.1 --in-place ${MAIN}`, steps: 4 },
  { line: 'drain 10.0.0.1', steps: 1 },
  { line: 'undrain 10.0.0.1 --spread', steps: 2, after: 'drain 10.0.0.1' },
  { line: 'rolling --timeout 60 restart {host}', steps: 7 },
  { line: 'rebalance --masters', steps: 1 },
  { line: 'switchover --group telemetry --at TIME', steps: 2 },
  { line: 'rotate secret', steps: 3 },
  { line: 'release --group cache --yes', steps: 2 },
  { line: 'add host 10.0.0.4', steps: 2 },
  { line: 'remove host 10.0.0.3 --force', steps: 2 },
  { line: 'replace host 10.0.0.3 10.0.0.4 --timeout 60', steps: 3 },
  { line: `add server 10.0.0.2 10.0.0.1 10.0.0.4 ${MAIN}`, steps: 2, after: 'add host 10.0.0.4 --group cache' },
  { line: 'switchover 10.0.0.2 --group telemetry', steps: 0 },
  { line: 'config set down_after 3s --group telemetry', steps: 0 },
  { line: 'pause --for 1m --reason maintenance', steps: 0 },
  { line: 'reset-cluster --yes', steps: 0 },
];

/** After as many seeds the cases repeat, each with the next interruption. */
export const CASES = COMMANDS.flatMap((first) =>
  Array.from({ length: first.steps }, (_, index) =>
    COMMANDS.map((second) => ({ first, step: index + 1, second })),
  ).flat(),
);
