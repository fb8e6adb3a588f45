// Schemas for the core's basic types. Peer messages and the state file share them, so a monitor never accepts a value
// that it would reject after a restart.

import * as z from 'zod/mini';
import {
  MAX_ANCESTORS,
  MAX_VALUE_LENGTH,
  MAX_MEMBERS,
  type Epoch,
  type MonitorId,
  type ServerId,
} from '../../../sentinel/index.js';
import { isValidAddress } from '../endpoint/host-port.js';
import { LAST_UNIX_MS } from './times.js';

const MAX_NAME_LENGTH = 256;

const isAddress = (value: unknown): boolean => typeof value === 'string' && isValidAddress(value);
const isName = (value: unknown): boolean =>
  typeof value === 'string' && value.length > 0 && value.length <= MAX_NAME_LENGTH;
const isCount = (value: unknown): boolean => Number.isSafeInteger(value) && Number(value) >= 0;
const isMoment = (value: unknown): boolean => typeof value === 'number' && value >= 0 && value <= LAST_UNIX_MS;

export const serverSchema = z.custom<ServerId>(isAddress, 'expected the host:port of a server');
export const monitorSchema = z.custom<MonitorId>(isAddress, 'expected the host:port of a monitor');
/** Identifies a group, a lineage or a request. */
export const nameSchema = z.custom<string>(isName, 'expected a name');
export const countSchema = z.custom<number>(isCount, 'expected a count');
export const epochSchema = z.custom<Epoch>(isCount, 'expected an epoch');
/** A Unix time or a duration, possibly fractional. */
export const timeMsSchema = z.custom<number>(isMoment, 'expected a time in ms');

export const ancestorsSchema = z
  .array(z.strictObject({ lineage: nameSchema, forkOffset: countSchema }))
  .check(z.maxLength(MAX_ANCESTORS));

const MAX_TEXT_LENGTH = 4096;
export const textSchema = z.string().check(z.maxLength(MAX_TEXT_LENGTH));

export const levelsSchema = z.object({ oldest: countSchema, newest: countSchema });

export const restoreSchema = z.object({
  server: serverSchema,
  saved: serverSchema,
  backup: z.nullable(textSchema),
  step: z.enum(['saving', 'loading', 'loaded', 'rebuilding']),
});

export const valueSchema = z.object({
  revision: countSchema,
  level: countSchema,
  text: z.string().check(z.maxLength(MAX_VALUE_LENGTH)),
});

export const checkpointSchema = z.string().check(z.maxLength(200));

/** The fields of a group state that hold agreed settings. */
export const AMENDMENT_FIELDS = {
  acknowledgements: z.optional(z.object({ required: countSchema, guaranteed: countSchema })),
  value: z.optional(valueSchema),
  proposal: z.optional(valueSchema),
  restore: z.optional(restoreSchema),
};

/** A list with one entry per server or monitor of a group. */
export const listSchema = <T extends z.ZodMiniType>(item: T): z.ZodMiniArray<T> =>
  z.array(item).check(z.maxLength(MAX_MEMBERS));
