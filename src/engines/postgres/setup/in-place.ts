// Plans the takeover of a server that keeps its data: the primary in `ts setup`, or one of its standbys in `ts join`.

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { serverId } from '../../../../sentinel/index.js';
import { isLoopback, joinAddress } from '../../../platform/endpoint/host-port.js';
import { copySteps, restore, stepsAs, writeSteps, type Step } from '../../../platform/files/steps.js';
import { asUser } from '../../../platform/users.js';
import {
  refusal,
  type MasterPreparation,
  type MasterRequest,
  type Preparation,
  type ReplicaRequest,
} from '../../contract/setup.js';
import { invitedIdFile, setOffline } from '../agent/server/files.js';
import { standbySignal, systemIdOf } from '../host/data-directory.js';
import type { PostgresGroup } from '../host/keys.js';
import { listensOnRequiredAddresses, widened, type Listener } from '../host/listening.js';
import { hasUnmanagedStandbys, missingSettings, type Change } from '../host/required-settings.js';
import { trustRules } from '../host/trust-rules.js';
import type { Session } from '../sql/session.js';
import { accessSteps } from './agent-access.js';
import {
  convertSyncNames,
  describeDeployment,
  describeSandbox,
  requireCapacity,
  requireNoDelay,
  requireNoSyncNames,
  surveyOf,
  type Survey,
} from './deployment.js';
import { handOverStep, isStartedByAgent, workDirSteps } from './hand-over.js';
import { planTls, requireNoOwnTls } from './issued-tls.js';
import { placeOf, withSession, type Local } from './local.js';
import { rehearseStart } from './rehearsal.js';

type Request = MasterRequest | ReplicaRequest;

export function planPrimary(local: Local, request: MasterRequest): Promise<Omit<MasterPreparation, 'password'>> {
  return withSession(local, async (session) => {
    const survey = await surveyOf(local, session);
    if (survey.is_standby) {
      const place = await placeOf(session, 'primary_conninfo');
      throw refusal(
        `${place === 'default' ? standbySignal(local) : place}: ${local.title} is a standby`,
        'Run this command on the host of the primary, and then join this host. A group of standbys alone is not supported.',
      );
    }
    const [listener, listensOn] = [listenerOf(local, request), survey.settings.listen_addresses];
    const isListening = listensOnRequiredAddresses(listener, listensOn);
    const hasStandbys = survey.receivers.some(({ is_standby }) => is_standby);
    if (hasStandbys && !isListening) {
      throw refusal(
        `${await placeOf(session, 'listen_addresses')}: ${local.title} needs listen_addresses = '${widened(listener, listensOn)}', but is not restarted for that, because it has standbys`,
        'Choose an address on which it listens with --address, or change that line and restart the server yourself. Then repeat the command.',
      );
    }
    if (survey.receivers.length > 0 && isListening) await requireCapacity(local, session, survey);
    const { groupKeys, checks } = await convertSyncNames(session, survey);
    const isRestarted = survey.receivers.length === 0 || !isListening;
    const tls = await planTls(local, session, request.issued);
    const extra = [...(request.hasVirtualAddress && !isListening ? wildcardSteps(local) : []), ...tls.steps];
    const plan = await planTakeover(local, session, { request, survey, isRestarted, extra });
    const role = `create the role quorate in ${local.title}, and admit it in ${survey.settings.hba_file}`;
    return {
      ...plan,
      groupKeys: { ...groupKeys, ...tls.groupKeys },
      keyOwner: tls.keyOwner,
      later: [role, ...plan.later],
      checks: [...describeDeployment(local, survey), ...checks, ...tls.checks, ...plan.checks],
    };
  });
}

/** The standby must have the group's system identifier. */
export function planStandby(local: Local, request: ReplicaRequest): Promise<Preparation> {
  return withSession(local, async (session) => {
    const survey = await surveyOf(local, session);
    await requireNoDelay(local, session, survey);
    const { postgres } = request.group.engineKeys as PostgresGroup['engineKeys'];
    if ((postgres?.acknowledgements ?? 0) === 0) await requireNoSyncNames(local, session, survey);
    const isRestarted = !listensOnRequiredAddresses(listenerOf(local, request), survey.settings.listen_addresses);
    if (request.issued !== undefined) await requireNoOwnTls(local, session, request.issued);
    const { steps: extra } = await planTls(local, session, request.issued);
    const plan = await planTakeover(local, session, { request, survey, isRestarted, extra });
    const link = `keep the data of ${local.title}, move it to Quorate's role and slot, and drop its former slot`;
    return { ...plan, later: [link, ...plan.later] };
  });
}

/** Lets the agent adopt a database for which no other server vouches yet, also while it is stopped. */
export function invitationSteps(local: Local): readonly Step[] {
  return stepsAs(local.owner, () => writeSteps({ path: invitedIdFile(local), text: systemIdOf(local), mode: 0o600 }));
}

/** Whether the server will listen on another interface than loopback. */
export function isOnNetwork({ address, hasVirtualAddress }: Request): boolean {
  return hasVirtualAddress || !isLoopback(address);
}

interface Takeover {
  readonly request: Request;
  readonly survey: Survey;
  /** Whether the agent will restart the server for settings that need it. */
  readonly isRestarted: boolean;
  readonly extra: readonly Step[];
}

async function planTakeover(local: Local, session: Session, { request, survey, isRestarted, extra }: Takeover) {
  const { owner, dataDir, title } = local;
  const { hba_file: hbaFile } = survey.settings;
  const changes = await missingSettings({ ...listenerOf(local, request), dataDir, settings: {} }, session, {
    hosts: 0,
    hasUnmanagedStandbys: survey.is_standby || (await hasUnmanagedStandbys(session, [])),
  });
  await rehearseStart(
    local,
    session,
    changes.filter(({ isReset }) => isReset !== true),
  );
  const found = { hbaFile, isStandby: survey.is_standby, isSandboxed: request.isService };
  const pending = changes.filter(({ needsRestart }) => needsRestart);
  const isWidened = pending.some(({ name }) => name === 'listen_addresses') && isOnNetwork(request);
  const names = pending.map(({ name }) => name).join(', ');
  return {
    steps: [
      ...(await accessSteps(local, found)),
      ...workDirSteps(local),
      ...stepsAs(owner, () => [hbaFile, join(dataDir, 'postgresql.auto.conf')].flatMap((file) => copySteps(file))),
      ...invitationSteps(local),
      ...extra,
      await handOverStep(local, session, found),
    ],
    later: [
      ...(changes.length === 0 ? [] : [`set ${changes.map(textOf).join(', ')} (docs/reference/postgres.md#settings)`]),
      ...(names !== '' && isRestarted ? [`restart ${title} once, for ${names}`] : []),
    ],
    checks: [
      ...(names !== '' && !isRestarted
        ? [
            `Check: ${title} replicates already, so it is not restarted. To apply ${names}, run ts restart once all hosts have joined.`,
          ]
        : []),
      ...(request.isService && isStartedByAgent(local) ? describeSandbox(local, survey) : []),
    ],
    exposed: isWidened ? asUser(owner, () => trustRules(hbaFile)) : [],
  };
}

function textOf({ name, value }: Change): string {
  return `${name} = ${value}`;
}

/** The virtual address is not known yet. This host's own stands for it, as one of the same family. */
function listenerOf({ port }: Local, { address, hasVirtualAddress }: Request): Listener {
  return {
    server: serverId(joinAddress(address, port)),
    virtualAddresses: hasVirtualAddress ? [address] : [],
    readerAddresses: [],
    login: { resolver: { self: { address, listen: null } } },
  };
}

/** The agent learns of the virtual address only after its one restart of the primary. */
function wildcardSteps(local: Local): readonly Step[] {
  const file = join(local.dataDir, 'postgresql.auto.conf');
  return stepsAs(local.owner, () => {
    const before = readFileSync(file);
    const text = `set listen_addresses = '*' in ${file}, for the virtual address`;
    return [{ text, apply: () => setOffline(local, { listen_addresses: '*' }), undo: () => restore(file, before) }];
  });
}
