import type { EventDocument } from '../../../../api/event.js';
import { durationText } from '../../../../platform/values/measure-text.js';
import { ageText } from '../pieces/age.js';

/** A change, and whether it has ended. */
export interface ChangeStepsProps {
  readonly steps: readonly EventDocument[];
  readonly isRunning: boolean;
  readonly nowUnixMs: number;
}

/** A change that has ended is shown for this time, in ms. */
const SHOWN_MS = 600_000;

/** A failover or a switchover, step by step. */
export function ChangeSteps({ steps, isRunning, nowUnixMs }: ChangeStepsProps) {
  const [first] = steps;
  const last = steps.at(-1);
  if (first === undefined || last === undefined) return null;
  if (!isRunning && nowUnixMs - Date.parse(last.at) > SHOWN_MS) return null;
  const beganAtMs = Date.parse(first.at);
  return (
    <section class="card">
      <h2>{isRunning ? 'The master is changing' : `The last change, ${ageText(nowUnixMs - beganAtMs)} ago`}</h2>
      <ol class="events">
        {steps.map(({ id, at, text }) => (
          <li key={id}>
            <time dateTime={at}>{`+${durationText(Date.parse(at) - beganAtMs)}`}</time>
            <div>{text}</div>
          </li>
        ))}
        {isRunning && (
          <li>
            <time>{`+${durationText(nowUnixMs - beganAtMs)}`}</time>
            <div class="faint">…</div>
          </li>
        )}
      </ol>
    </section>
  );
}
