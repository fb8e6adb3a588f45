import type { Request, Response } from 'express';
import type { Change, GroupSnapshot } from '../../../sentinel/index.js';
import { SingleFlightCache } from '../../net/client-limits/single-flight-cache.js';
import { AppError } from '../../platform/errors.js';
import { findSnapshot, snapshotOf, type Supervisor } from '../../api/supervisor.js';
import { createGroupDocuments, groupSummary, type GroupsDocument } from '../../api/group.js';
import type { Answer } from '../../texts/refusals.js';
import { virtualAddressesDocument } from '../../api/virtual-addresses.js';
import type { DoneDocument } from '../../api/change.js';
import { readAdd, readRemove } from './requests/member-request.js';
import { readFailover, readNothing, readOrder, readPause } from './requests/request-body.js';
import { resolveServer } from './requests/resolve-server.js';

/** One handler for each route below `/api/v1/groups`. */
export interface GroupHandlers {
  readonly list: (request: Request, response: Response) => void;
  readonly show: (request: Request, response: Response) => void;
  readonly addresses: (request: Request, response: Response) => Promise<void>;
  readonly changeOrder: (request: Request, response: Response) => Promise<void>;
  readonly failOver: (request: Request, response: Response) => Promise<void>;
  readonly pause: (request: Request, response: Response) => Promise<void>;
  readonly resume: (request: Request, response: Response) => Promise<void>;
  readonly addMember: (request: Request, response: Response) => Promise<void>;
  readonly resetMembers: (request: Request, response: Response) => Promise<void>;
  readonly removeMember: (request: Request, response: Response) => Promise<void>;
}

export interface GroupHandlersOptions {
  readonly supervisor: Supervisor;
  readonly nowMs: () => number;
  readonly nowUnixMs: () => number;
}

/** Answers requests about groups. Failures are thrown as AppError and answered in one place. */
export function createGroupHandlers({ supervisor, nowMs, nowUnixMs }: GroupHandlersOptions): GroupHandlers {
  const addresses = new SingleFlightCache({ load: (group) => supervisor.addresses(group), nowMs });
  const documentOf = createGroupDocuments({ supervisor, nowUnixMs });
  const carryOut = async (group: string, change: Change, response: Response) => {
    const text = doneText(await supervisor.request(group, change));
    response.json({ done: true, text } satisfies DoneDocument);
  };
  return {
    list: (_request, response) => {
      const snapshots = supervisor.groupNames().map((name) => snapshotOf(supervisor, name));
      const groups = snapshots.map((snapshot) => groupSummary(documentOf(snapshot)));
      response.json({ groups } satisfies GroupsDocument);
    },
    show: (request, response) => {
      response.json(documentOf(findGroup(supervisor, request)));
    },
    addresses: async (request, response) => {
      const snapshot = findGroup(supervisor, request);
      response.json(virtualAddressesDocument(snapshot, (await addresses.get(snapshot.group)) ?? []));
    },
    changeOrder: (request, response) => {
      const { group, order } = findGroup(supervisor, request);
      const servers = readOrder(request.body).map((text) => resolveServer(text, order));
      return carryOut(group, { kind: 'order', order: servers }, response);
    },
    failOver: (request, response) => {
      const { group, order } = findGroup(supervisor, request);
      return carryOut(group, readFailover(request.body, order), response);
    },
    pause: (request, response) => {
      const { group } = findGroup(supervisor, request);
      const { forMs, reason } = readPause(request.body);
      return carryOut(group, { kind: 'pause', pause: { forMs, untilUnixMs: nowUnixMs() + forMs, reason } }, response);
    },
    resume: (request, response) => {
      const { group } = findGroup(supervisor, request);
      readNothing(request.body);
      return carryOut(group, { kind: 'pause', pause: null }, response);
    },
    addMember: (request, response) => {
      const snapshot = findGroup(supervisor, request);
      return carryOut(snapshot.group, readAdd(request.body, snapshot), response);
    },
    resetMembers: (request, response) => {
      const { group } = findGroup(supervisor, request);
      readNothing(request.body);
      return carryOut(group, { kind: 'reset' }, response);
    },
    removeMember: (request, response) => {
      const snapshot = findGroup(supervisor, request);
      return carryOut(snapshot.group, readRemove(request.body, snapshot), response);
    },
  };
}

/** The group that a path names. Throws AppError E_UNKNOWN_GROUP. */
export function findGroup(supervisor: Supervisor, request: Request): GroupSnapshot {
  return findSnapshot(supervisor, String(request.params['name']));
}

/** What was done, in words. Throws the refusal as an AppError. */
export function doneText(answer: Answer): string {
  if (answer.isDone) return answer.text;
  throw new AppError(answer.code, answer.text);
}
