import { useHttpBed } from '../ports/http/use-http-bed.js';
import { ts } from './ts-bed.js';

/** Gives each test of a `describe` a monitor with a fake supervisor. `run` runs a command of `ts` against it. */
export function useMonitor() {
  const bed = useHttpBed();
  return { bed, run: (...words: readonly string[]) => ts([...words, '--monitor', bed.address]) };
}
