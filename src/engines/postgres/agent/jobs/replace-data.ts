// The jobs that replace the local database: the steps of a restore, and a reinitialization.

import { existsSync } from 'node:fs';
import { rename, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import type { ServerId } from '../../../../../sentinel/index.js';
import { readOrEmpty } from '../../../../platform/files/optional-file.js';
import type { JobOf } from '../../../contract/jobs.js';
import { queryServer } from '../../host/connect.js';
import { contentOf, isBeingRestored, standbySignal, systemIdOf } from '../../host/data-directory.js';
import { missingSettings } from '../../host/required-settings.js';
import type { Site } from '../../host/site.js';
import { readerOf } from '../../sql/facts.js';
import { historyName } from '../../sql/timeline.js';
import { discardClone } from '../clone/clone-directory.js';
import { countHosts } from '../maintenance/context.js';
import { checkContinuity } from '../pgbackrest/continuity.js';
import { withReplacement } from '../pgbackrest/recovery-plan.js';
import { Repository } from '../pgbackrest/repository.js';
import {
  adoptionFile,
  isAdopted,
  isUnusable,
  keepLocalConfig,
  makeStandby,
  unusableMarker,
} from '../rejoin/copy-data.js';
import {
  forgetWalDirectory,
  moveTablespaces,
  removeData,
  requireMovable,
  setDataAside,
  useWalDirectory,
} from '../rejoin/data-files.js';
import { endOverwrite } from '../rejoin/overwrite.js';
import { forgetProgress, saveProgress } from '../server/archive-status.js';
import { flush, historyFile, linkTo, replaceFile, setOffline, startsAsStandby } from '../server/files.js';
import { fitSettings } from '../server/launch.js';
import { forgetOwnTimeline } from '../server/local-wal.js';
import { runProgram } from '../server/run-program.js';
import { archiveNow, commitNothing } from './archive-now.js';
import type { JobContext } from './context.js';
import { admitMonitors, isInstalled, preparedRestore, removeScratch, scratchDir, type Prepared } from './recovery.js';
import { awaitStart } from './restart.js';
import { withScratchServer } from './scratch-server.js';

/** The database is moved aside only when it is replaced, so that an aborted restore finds it in place. */
export async function saveData(context: JobContext): Promise<void> {
  const { site } = context;
  await requireMovable(site);
  // So a later restore can return to the moment before this one.
  await commitNothing(context).catch(() => undefined);
  await replaceFile(keepMarker(site), '');
}

const ARCHIVE_MS = 30_000;

/** Rejects unless the repository has all the data of this primary. */
export async function archiveData(context: JobContext, { isFinal }: JobOf<'archive'>): Promise<string> {
  const { site } = context;
  const [repository, time] = [new Repository(site, context), await archiveNow(context, ARCHIVE_MS)];
  const { gap, unchecked } = await checkContinuity(site, repository, await repository.catalog());
  if ((gap ?? unchecked) !== undefined) throw new Error(gap ?? unchecked);
  if (!isFinal) return '';
  await rm(keepMarker(site), { force: true });
  return `The former data is in the archive. To return to it: ts restore --delta --time ${time}`;
}

function keepMarker({ workDir }: Site): string {
  return join(workDir, 'keep-data');
}

/** Puts the prepared database in place, and starts it as a standby without an upstream. */
export async function loadRestore(context: JobContext, name: string): Promise<string> {
  const { site, rejoin } = context;
  const prepared = preparedRestore(context, name);
  if (prepared === null) throw new Error('the recovered backup is missing or out of date');
  const text = await rejoin.whileStopped(async () => {
    const saved = isInstalled(site) ? '' : await retire(site, true);
    if (!isInstalled(site)) await install(site, prepared);
    await endOverwrite(site, scratchDir(site));
    await saveProgress(site, { file: historyName(prepared.archived + 1), segment: '' });
    await acceptDatabase(site);
    return saved;
  });
  await awaitStart(context);
  return text;
}

/** Can be repeated after an interruption. */
async function install(site: Site, { timeline, replaced, tablespaces }: Prepared): Promise<void> {
  const restored = { ...site, dataDir: join(scratchDir(site), 'data') };
  const history = historyFile(restored, timeline);
  await replaceFile(history, withReplacement(readOrEmpty(history), replaced, Date.now()));
  await moveTablespaces(restored.dataDir, (oid) => tablespaces[oid]);
  await useWalDirectory(site, restored.dataDir);
  await makeStandby({ site, master: null }, restored);
  await rename(restored.dataDir, site.dataDir);
  await flush(dirname(site.dataDir));
}

/** Throws unless the data directory has a database that `loadOwnData` could use. */
export async function checkOwnData({ site, rejoin }: JobContext): Promise<void> {
  if (contentOf(site) !== 'database' || rejoin.isDataUnavailable()) throw new Error(`${site.dataDir} has no database`);
  if (isBeingRestored(site))
    throw new Error('its recovery is not finished: start the server, and wait until it has left recovery');
  if (!isAdopted(site) && existsSync(standbySignal(site)))
    throw new Error('it is a standby of another database: promote it first');
  const version = readOrEmpty(join(site.dataDir, 'PG_VERSION')).trim();
  if (/\d+/.exec(await runProgram(site, ['postgres', '--version']))?.[0] !== version)
    throw new Error(`it needs PostgreSQL ${version}: correct postgres.bin_dir, and restart quorate-postgres`);
}

/** Restarts the server as a standby without an upstream, so that its promotion begins a new timeline. */
export async function loadOwnData(context: JobContext): Promise<void> {
  const { site, rejoin, group } = context;
  await checkOwnData(context);
  await rejoin.whileStopped(async () => {
    // A database from elsewhere, or from pg_upgrade, may lack what a standby and its monitors need.
    if (!isAdopted(site)) {
      const server = { dataDir: site.dataDir, directory: scratchDir(site), settings: {} };
      const changes = await withScratchServer(context, server, async (session) => {
        await admitMonitors(site, session);
        return missingSettings(site, session, { hosts: countHosts(group()), hasUnmanagedStandbys: false });
      });
      await setOffline(site, Object.fromEntries(changes.map(({ name, value }) => [name, value])));
      await removeScratch(site);
    }
    forgetProgress(site);
    await setOffline(site, linkTo(site, null));
    await acceptDatabase(site);
  });
  await awaitStart(context);
}

/** The agent never deletes a database that is not the group's, nor any before it has seen a primary to copy from. */
export async function reinitialize({ site, rejoin }: JobContext, master: ServerId): Promise<string> {
  const facts = await queryServer(site, master, (session) => readerOf(session).facts());
  if (facts.is_standby) throw new Error(`${master} is not a primary`);
  await removeScratch(site);
  const text = await rejoin.whileStopped(() => retire(site, existsSync(keepMarker(site)) || !isAdopted(site)));
  rejoin.begin(master, 'cloning', null);
  return text;
}

/** Empties the data directory. Says where its database is, if that is kept. */
async function retire(site: Site, isKept: boolean): Promise<string> {
  if (isAdopted(site) && !isUnusable(site)) await keepLocalConfig(site);
  await discardClone(site);
  const aside = isKept ? await setDataAside(site) : await removeData(site).then(() => null);
  await rm(keepMarker(site), { force: true });
  forgetProgress(site);
  return aside === null
    ? ''
    : `The former data of ${site.server} is in ${aside}. Remove that when you no longer need it.`;
}

async function acceptDatabase(site: Site): Promise<void> {
  await forgetOwnTimeline(site);
  await forgetWalDirectory(site);
  await startsAsStandby(site);
  await fitSettings(site);
  await rm(unusableMarker(site), { force: true });
  await replaceFile(adoptionFile(site), systemIdOf(site));
}
