import * as z from 'zod/mini';
import { MAX_ANCESTORS, MAX_MEMBERS, type Epoch, type MonitorId, type ServerId } from '../../../sentinel/index.js';
import { readAddress } from '../endpoint/host-port.js';
import { LAST_UNIX_MS } from './times.js';

/*
 * The valid forms of core values. Messages of peers and the state file are checked by the same forms, so that nothing
 * is accepted that the next start would refuse.
 */

/** Characters of the longest name. */
const MAX_NAME_LENGTH = 256;

const isAddress = (value: unknown): boolean => typeof value === 'string' && readAddress(value) !== null;
const isName = (value: unknown): boolean =>
  typeof value === 'string' && value.length > 0 && value.length <= MAX_NAME_LENGTH;
const isCount = (value: unknown): boolean => Number.isSafeInteger(value) && Number(value) >= 0;
const isMoment = (value: unknown): boolean => typeof value === 'number' && value >= 0 && value <= LAST_UNIX_MS;

/** `host:port` of a server. */
export const serverSchema = z.custom<ServerId>(isAddress, 'expected the host:port of a server');
/** `host:port` of a monitor. */
export const monitorSchema = z.custom<MonitorId>(isAddress, 'expected the host:port of a monitor');
/** A text that names something: a group, a lineage, a request. */
export const nameSchema = z.custom<string>(isName, 'expected a name');
/** A whole number that can be represented exactly, 0 or more. */
export const countSchema = z.custom<number>(isCount, 'expected a count');
/** The number of a leadership. */
export const epochSchema = z.custom<Epoch>(isCount, 'expected an epoch');
/** Unix time or a duration, in ms; may have fractions. */
export const timeMsSchema = z.custom<number>(isMoment, 'expected a time in ms');

/** The older histories of a position. */
export const ancestorsSchema = z
  .array(z.strictObject({ lineage: nameSchema, forkOffset: countSchema }))
  .check(z.maxLength(MAX_ANCESTORS));

/** Longest text for people, in characters. */
const MAX_TEXT_LENGTH = 4096;
/** A text for people. */
export const textSchema = z.string().check(z.maxLength(MAX_TEXT_LENGTH));
/** A list with an entry for each server or each monitor of a group. */
export const listSchema = <T extends z.ZodMiniType>(item: T): z.ZodMiniArray<T> =>
  z.array(item).check(z.maxLength(MAX_MEMBERS));
