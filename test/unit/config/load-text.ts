import { expect } from 'chai';
import { loadConfig, type HostContext } from '../../../src/config/load.js';
import { AppError } from '../../../src/platform/errors.js';

/** Loads a configuration as `q.yaml` on the host ts01. Every file that it names contains a valid secret. */
export function loadText(text: string, context: Partial<HostContext> = {}) {
  const readReferencedFile = () => ({ text: 'sixteen characters and more', isWorldAccessible: false });
  return loadConfig(text, 'q.yaml', { hostName: 'ts01', readReferencedFile, ...context });
}

/** The problems for which `load` refuses a configuration, one on each line. Empty if it is valid. */
export function problemsIn(load: () => unknown): string {
  try {
    load();
  } catch (error) {
    expect(error).to.be.instanceOf(AppError).with.property('code', 'E_CONFIG');
    return (error as AppError).message;
  }
  return '';
}
