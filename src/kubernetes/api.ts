// The few requests that a monitor sends to the Kubernetes API, as its pod's service account.

import { readFile } from 'node:fs/promises';
import type { IncomingMessage } from 'node:http';
import { Agent, request } from 'node:https';
import * as z from 'zod/mini';
import type { KubernetesSettings } from '../config/file/schema.js';
import { readText } from '../engines/http/read-text.js';
import { errorMessage } from '../platform/errors.js';
import { parseJson } from '../platform/json.js';
import type { Timers } from '../platform/timers.js';

/** Objects are in the pod's namespace. Each method rejects with a message for the operator. */
export interface KubernetesApi {
  /** Null if the object does not exist. */
  get<T>(object: ObjectName, schema: z.ZodMiniType<T>): Promise<T | null>;
  /** A JSON merge patch. False if the object is gone, or no longer has the patch's `metadata.resourceVersion`. */
  patch(object: ObjectName, patch: object): Promise<boolean>;
  /** Server-side apply, the only way to create an object that RBAC can limit to one name. */
  apply(object: ObjectName, manifest: object): Promise<void>;
  close(): void;
}

export interface ObjectName {
  readonly kind: keyof typeof PATHS;
  readonly name: string;
}

const PATHS = {
  Pod: '/api/v1/namespaces/NAMESPACE/pods/NAME',
  Service: '/api/v1/namespaces/NAMESPACE/services/NAME',
  Scale: '/apis/apps/v1/namespaces/NAMESPACE/statefulsets/NAME/scale',
  EndpointSlice: '/apis/discovery.k8s.io/v1/namespaces/NAMESPACE/endpointslices/NAME',
};
const ACCOUNT = '/var/run/secrets/kubernetes.io/serviceaccount';
const TIMEOUT_MS = 3000;
/** etcd stores no larger object. */
const MAX_BYTES = 2 * 1024 * 1024;
const [FORBIDDEN, NOT_FOUND, CONFLICT] = [403, 404, 409];

interface Patch {
  readonly type: 'merge-patch+json' | 'apply-patch+yaml';
  readonly content: object;
}

export function createKubernetesApi({ api_server, namespace }: KubernetesSettings, timers: Timers): KubernetesApi {
  const agent = new Agent({ keepAlive: true });
  const exchange = async ({ kind, name }: ObjectName, patch?: Patch) => {
    // The kubelet replaces both while the pod runs.
    const [ca, token] = await Promise.all(['ca.crt', 'token'].map((file) => readFile(`${ACCOUNT}/${file}`, 'utf8')));
    const path = PATHS[kind].replace('NAMESPACE', namespace).replace('NAME', name);
    const sent = request({
      ...api_server,
      agent,
      ca,
      method: patch === undefined ? 'GET' : 'PATCH',
      path: patch === undefined ? path : `${path}?fieldManager=quorate`,
      headers: { authorization: `Bearer ${token}`, 'content-type': `application/${patch?.type ?? 'json'}` },
    });
    const cancel = timers.after(TIMEOUT_MS, () => sent.destroy(new Error('timeout')));
    try {
      const response = await new Promise<IncomingMessage>((resolve, reject) => {
        sent.on('response', resolve).on('error', reject).end(JSON.stringify(patch?.content));
      });
      return { status: response.statusCode ?? 0, body: parseJson(await readText(response, MAX_BYTES)) };
    } finally {
      cancel();
    }
  };
  /** Null for one of the `expected` errors. */
  const send = async (object: ObjectName, expected: readonly number[], patch?: Patch): Promise<unknown> => {
    const { status, body } = await exchange(object, patch).catch((cause: unknown) => {
      const advice = 'Check it, and that network policies let this pod reach it';
      throw new Error(`the Kubernetes API server is unreachable (${errorMessage(cause)}). ${advice}`, { cause });
    });
    if (expected.includes(status)) return null;
    if (status < 300) return body;
    const reason = z.object({ message: z.string() }).safeParse(body).data?.message ?? `HTTP status ${status}`;
    const advice = 'Grant that right, or restore the Role and its binding with helm upgrade and rbac.create=true';
    throw new Error(status === FORBIDDEN ? `${reason}. ${advice}` : reason);
  };
  return {
    get: async (object, schema) => z.nullable(schema).parse(await send(object, [NOT_FOUND])),
    patch: async (object, content) =>
      (await send(object, [NOT_FOUND, CONFLICT], { type: 'merge-patch+json', content })) !== null,
    apply: async (object, content) => void (await send(object, [], { type: 'apply-patch+yaml', content })),
    close: () => agent.destroy(),
  };
}
