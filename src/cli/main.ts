// Entry point of the command line: runs a command and turns its errors into messages and exit codes.

import { CommanderError } from '@commander-js/extra-typings';
import { AppError, EXIT, errorStack } from '../platform/errors.js';
import { exitCodeOfError } from './terminal/exit-code.js';
import { printError, type Io } from './terminal/io.js';
import { createProgram } from './program.js';
import { readVersion } from '../platform/files/package-file.js';

/** `argv` excludes the program name. Returns the exit code and never rejects. */
export async function runTs(argv: readonly string[], io: Io): Promise<number> {
  let exitCode: number = EXIT.ok;
  try {
    const version = argv.includes('--version') ? await readVersion() : 'unknown';
    const program = createProgram({
      io,
      argv,
      version,
      onDone: (code) => {
        exitCode = code;
      },
    });
    await program.parseAsync(argv, { from: 'user' });
    return exitCode;
  } catch (error) {
    return report(error, io);
  }
}

function report(error: unknown, io: Io): number {
  if (error instanceof CommanderError) return error.exitCode === 0 ? EXIT.ok : EXIT.usage;
  if (error instanceof AppError) {
    printError(io, error);
    return exitCodeOfError(error.code);
  }
  io.stderr.write(`${io.programName ?? 'ts'}: internal error: ${errorStack(error)}\n`);
  return EXIT.bug;
}
