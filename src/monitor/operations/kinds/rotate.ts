// Rotates the cluster secret, or the password of a group. The new value is not part of the record, which removed hosts
// may receive: the hosts pass it from keyring to keyring.

import * as z from 'zod/mini';
import { AppError } from '../../../platform/errors.js';
import { managedByHelm } from '../../../texts/pod-text.js';
import { credentialText, finishAdvice, rotateCommand, SAVE_ADVICE, stepText } from '../../../texts/rotation-text.js';
import { rotationSchema, STEPS } from '../../rotation/rotation.js';
import { BRIEF_MS, defineKind } from './kind.js';

const TITLES = {
  add: 'Distributing the new value',
  prefer: 'Switching to the new value',
  finish: 'Retiring the old value',
};

export const ROTATE = defineKind({
  role: 'admin',
  fields: ['group', 'sealed', 'finish'],
  args: z.extend(rotationSchema, { steps: z.readonly(z.array(z.enum(STEPS))) }),
  async plan({ group: name, sealed = null, finish = false }, { supervisor, rotation, snapshotOf }) {
    if (supervisor.namespace !== undefined) throw managedByHelm();
    const group = name === undefined ? null : snapshotOf(name).group;
    // Without a new password, `finish` begins no rotation: repeating it would lock out every client.
    const begins = group === null || !finish || sealed !== null;
    const planned = await rotation.plan({ group, sealed, begins });
    if (typeof planned === 'string') return `Nothing to change: ${planned}.`;
    const { isResumed, ...args } = planned;
    const steps = STEPS.filter((step) => (step === 'finish' ? group === null || finish : begins));
    const verb = begins ? (isResumed ? 'resume' : 'begin') : 'finish';
    const lines = [`All hosts are ready to ${verb} the rotation of ${credentialText(group)}.`];
    return { title: `rotate ${credentialText(group)}`, group: name, args: { ...args, steps }, lines };
  },
  steps: ({ steps, ...wanted }) =>
    steps.map((step) => ({
      title: TITLES[step],
      async run({ rotation, retry, say, waitFor }) {
        const advance = () => retry(() => rotation.advance(wanted, step), BRIEF_MS);
        await waitFor(() => advance().then(() => null, absenceIn));
        say(stepText(wanted.group, step));
        if (step !== steps.at(-1)) return;
        if (steps.includes('add')) say(SAVE_ADVICE);
        if (wanted.group !== null && step === 'prefer') say(finishAdvice(wanted.group));
      },
      leaves: `No host is locked out. If ts status shows the rotation as unfinished, run: ${rotateCommand(wanted.group)}${step === 'finish' && wanted.group !== null ? ' --finish' : ''}`,
    })),
});

/** A host that is away may return within the operation's timeout. */
function absenceIn(error: unknown): string {
  if (error instanceof AppError && error.code === 'E_NOT_READY') return error.message;
  throw error;
}
