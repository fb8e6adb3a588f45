import type { Request, Response } from 'express';
import type { Diagnosis } from '../../api/diagnosis.js';
import type { NotificationsDocument, NotificationTestDocument } from '../../api/notifications.js';
import { sampleEvent } from '../../api/event.js';
import type { Supervisor } from '../../api/supervisor.js';
import { findGroup } from './group-handlers.js';
import { readNothing } from './requests/request-body.js';

/** One handler for each route about the monitor itself, its host, and its ways to others. */
export interface DiagnosisHandlers {
  readonly check: (request: Request, response: Response) => Promise<void>;
  readonly show: (request: Request, response: Response) => void;
  readonly notifications: (request: Request, response: Response) => void;
  readonly testNotifications: (request: Request, response: Response) => Promise<void>;
}

export interface DiagnosisHandlersOptions {
  readonly supervisor: Supervisor;
  readonly diagnosis: Diagnosis;
  readonly nowUnixMs: () => number;
}

/** Answers those who look for the cause of a problem. */
export function createDiagnosisHandlers({
  supervisor,
  diagnosis,
  nowUnixMs,
}: DiagnosisHandlersOptions): DiagnosisHandlers {
  return {
    check: async (request, response) => {
      response.json(await diagnosis.check(findGroup(supervisor, request)));
    },
    show: (_request, response) => {
      response.json(diagnosis.describe());
    },
    notifications: (request, response) => {
      const { group, self } = findGroup(supervisor, request);
      const channels = supervisor.notifications(group);
      response.json({ group, monitor: self, channels } satisfies NotificationsDocument);
    },
    testNotifications: async (request, response) => {
      const snapshot = findGroup(supervisor, request);
      const { group, self } = snapshot;
      readNothing(request.body);
      const tests = await supervisor.testNotifications(sampleEvent(snapshot, nowUnixMs()));
      response.json({ group, monitor: self, tests } satisfies NotificationTestDocument);
    },
  };
}
