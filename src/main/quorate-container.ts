// The entry point of `quorate-container`: connects the main process of a container to its arguments and signals.

import { parseArgs } from 'node:util';
import { DEFAULT_CONFIG_FILE } from '../cli/client/host-config.js';
import { Container } from '../cli/container.js';
import { AppError, errorMessage, EXIT } from '../platform/errors.js';
import { systemTimers } from '../platform/timers.js';

const USAGE = `Usage: quorate-container [setup [options] | join [options] <address> [token]] [--config <file>]
Runs the monitor. On the first start, it runs ts setup or ts join with these arguments.`;

export async function runContainer(args: readonly string[]): Promise<void> {
  const { values, tokens } = parseArgs({ args, options: { config: { type: 'string' } }, strict: false, tokens: true });
  const file = typeof values.config === 'string' ? values.config : DEFAULT_CONFIG_FILE;
  const hasCommand = args[0] === 'setup' || args[0] === 'join';
  if (!hasCommand && tokens.some((token) => token.kind !== 'option' || token.name !== 'config')) {
    process.stderr.write(`${USAGE}\n`);
    process.exit(args[0] === '--help' ? EXIT.ok : EXIT.usage);
  }
  const command = hasCommand ? args : [];
  const container = new Container({ file, command, timers: systemTimers, say, exit: (code) => process.exit(code) });
  process.on('SIGHUP', () => container.reload());
  for (const signal of ['SIGTERM', 'SIGINT', 'SIGUSR2'] as const)
    process.on(signal, () => container.stop(EXIT.ok, signal));
  await container.run().catch((error: unknown) => {
    say(error instanceof AppError ? `${error.message} [${error.code}]\n${error.hint}` : errorMessage(error));
    container.stop(error instanceof AppError ? EXIT.usage : EXIT.failed);
  });
}

function say(text: string): void {
  process.stderr.write(`quorate-container: ${text}\n`);
}
