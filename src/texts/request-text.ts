// Describes an operator's request for the history and notifications.

import * as z from 'zod/mini';
import { parseJson } from '../platform/json.js';
import { sizeText } from '../platform/values/measure-text.js';

/**
 * Completes "USER requested ...". `request` is a command or a method and path, and `args` its arguments or body.
 * Unrecognized requests are shown verbatim.
 */
export function requestText(request: string, args: string, localHost: string): string {
  const body = readBody(args);
  const write = DESCRIPTIONS.find(([path]) => path.test(request))?.[1];
  return write?.(body, request, localHost) ?? `${request} ${args}`.trim();
}

/** Who sent a request. The key comes first, because the user name is only a claim. */
export function operatorText(user: string, key: string | null, host: string): string {
  return key === null ? `${user} on ${host}` : `key ${key} (${user}) on ${host}`;
}

const bodySchema = z.object({
  order: z.optional(z.array(z.string())),
  accept_loss_bytes: z.optional(z.number()),
  planned: z.optional(z.boolean()),
  force: z.optional(z.union([z.string(), z.boolean()])),
  kind: z.optional(z.string()),
  dry_run: z.optional(z.boolean()),
  for: z.optional(z.string()),
  reason: z.optional(z.string()),
  host: z.optional(z.string()),
  arbiter: z.optional(z.string()),
  server: z.optional(z.string()),
});

type Body = z.output<typeof bodySchema>;

type Write = (body: Body, request: string, localHost: string) => string | undefined;

const DESCRIPTIONS: readonly (readonly [path: RegExp, write: Write])[] = [
  [
    /\/order$/,
    ({ order }) =>
      order === undefined ? 'a new server order' : `${order[0]} as master, in the order ${order.join(', ')}`,
  ],
  [/\/failover$|^SENTINEL FAILOVER$/, failoverText],
  [/\/pause$/, (body) => `a pause of automatic failovers for ${body.for ?? '?'} (${body.reason ?? '?'})`],
  [/\/members\/reset$/, () => 'a cluster reset, removing the lost hosts'],
  [/\/resume$/, () => 'the end of the pause'],
  [
    /\/members\/add$/,
    ({ host, arbiter }) => (arbiter === undefined ? host && `the new host ${host}` : `the new arbiter ${arbiter}`),
  ],
  [/\/members\/remove$/, ({ host }) => host && `the removal of ${host}`],
  [/\/drop$/, (_body, request) => `the deletion of the diverged writes ${request.split('/').at(-2)}`],
  [/\/discard$/, ({ server }) => server && `discarding the diverged writes of ${server}`],
  [
    /\/jobs\/start$/,
    ({ kind, dry_run }, _request, localHost) =>
      kind && `${dry_run === true ? 'a dry run of ' : ''}a ${kind} job on ${localHost}`,
  ],
  [/\/notifications\/test$/, () => 'a notification test'],
];

function failoverText({ accept_loss_bytes: bytes = 0, force, planned }: Body): string {
  if (planned === true) return 'a switchover';
  return force === undefined ? `a failover${lossText(bytes)}` : `the forced promotion of ${force}`;
}

function lossText(bytes: number): string {
  return bytes === 0 ? '' : ` that may lose ${sizeText(bytes)} of writes`;
}

/** Empty unless `args` is a valid JSON object. Long bodies arrive truncated. */
function readBody(args: string): Body {
  return bodySchema.safeParse(parseJson(args)).data ?? {};
}
