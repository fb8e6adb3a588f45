import { nodeFileSystem } from '../../../src/platform/files/file-system.js';
import { openStore, type Store } from '../../../src/store/store.js';
import { useTempDirectory } from '../../kit/temp-directory.js';
import { RUN_ID } from './records.js';

/** Gives each test of a `describe` a data directory, and closes the stores that it has opened. */
export function useStores() {
  const at = useTempDirectory();
  const stores: Store[] = [];
  afterEach(async () => {
    for (const store of stores.splice(0)) await store.close();
  });
  const file = (name = 'state.json') => at(name);
  const open = async (options: Partial<Parameters<typeof openStore>[0]> = {}) => {
    const store = await openStore({
      fs: nodeFileSystem,
      file: file(),
      lockFile: file('lock'),
      newRunId: () => RUN_ID,
      ...options,
    });
    stores.push(store);
    return store;
  };
  return { at, file, open };
}
