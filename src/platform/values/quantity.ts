// Configuration value types with units. Durations parse to milliseconds and sizes to bytes. Bounds are inclusive and
// use the syntax of the configuration file.

import type { Kind, Reading } from './reading.js';

export function duration(min: string, max: string): Kind<number> {
  return quantity({ what: 'a duration', units: DURATION_UNITS, examples: ['ms', 's'], min, max });
}

export function wholeSeconds(min: string, max: string): Kind<number> {
  const kind = duration(min, max);
  const read = (input: unknown): Reading<number> => {
    const reading = kind.read(input);
    if (!('value' in reading) || reading.value % 1000 === 0) return reading;
    const next = [Math.floor(reading.value / 1000), Math.ceil(reading.value / 1000)].map((each) => `${each}s`);
    return { problem: 'has fractional seconds', hint: `whole seconds, as in ${next.join(' or ')}` };
  };
  return { form: `${kind.form}, in whole seconds`, read };
}

export function size(min: string, max: string): Kind<number> {
  return quantity({ what: 'a size', units: SIZE_UNITS, examples: ['KB', 'MB'], min, max });
}

/** A lag, as a duration or as a size. */
export function lag(maxDuration: string, maxSize: string): Kind<{ readonly ms: number } | { readonly bytes: number }> {
  const [asDuration, asSize] = [duration('1s', maxDuration), size('0B', maxSize)];
  const form = `${asDuration.form}, or ${asSize.form}`;
  const read = (input: unknown) => {
    const isDuration = typeof input === 'string' && DURATION_UNITS.has(input.replace(/^[\d.]+/, ''));
    const reading = (isDuration ? asDuration : asSize).read(input);
    if ('value' in reading) return { value: isDuration ? { ms: reading.value } : { bytes: reading.value } };
    return isDuration ? reading : { ...reading, hint: `${reading.hint}, or a duration such as 10s` };
  };
  return { form, read };
}

const DURATION_UNITS: Units = new Map([
  ['ms', 1],
  ['s', 1000],
  ['m', 60_000],
  ['h', 3_600_000],
  ['d', 86_400_000],
]);

const SIZE_UNITS: Units = new Map([
  ['B', 1],
  ['KB', 1000],
  ['MB', 1000 ** 2],
  ['GB', 1000 ** 3],
  ['KiB', 1024],
  ['MiB', 1024 ** 2],
  ['GiB', 1024 ** 3],
]);

type Units = ReadonlyMap<string, number>;

interface Measure {
  readonly what: string;
  readonly units: Units;
  /** The units to suggest for a bare number. */
  readonly examples: readonly string[];
  readonly min: string;
  readonly max: string;
}

function quantity(measure: Measure): Kind<number> {
  const min = count(measure, measure.min) ?? 0;
  const max = count(measure, measure.max) ?? 0;
  const range = `${measure.min} to ${measure.max}`;
  const read = (input: unknown): Reading<number> => {
    const bare = bareNumber(input);
    if (bare !== null) {
      const written = measure.examples.map((unit) => `${bare}${unit}`).join(' or ');
      return { problem: `${measure.what} needs a unit`, hint: `write ${written}` };
    }
    const value = typeof input === 'string' ? count(measure, input) : null;
    if (value === null) return { problem: `is not ${measure.what}`, hint: form(measure, range) };
    if (value < min || value > max) return { problem: 'is out of range', hint: range };
    return { value };
  };
  return { form: `${measure.what}, ${range}`, read };
}

function form(measure: Measure, range: string): string {
  return `a number with one of the units ${[...measure.units.keys()].join(', ')}, from ${range}`;
}

function bareNumber(input: unknown): string | null {
  if (typeof input === 'number') return String(input);
  return typeof input === 'string' && /^\d+(\.\d+)?$/.test(input) ? input : null;
}

function count(measure: Measure, text: string): number | null {
  const parts = /^(\d{1,15}(?:\.\d{1,6})?)([A-Za-z]+)$/.exec(text);
  const unit = parts?.[2] === undefined ? undefined : measure.units.get(parts[2]);
  if (parts?.[1] === undefined || unit === undefined) return null;
  const value = Number(parts[1]) * unit;
  return Number.isSafeInteger(value) ? value : null;
}
