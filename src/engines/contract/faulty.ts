import type { Fault, ProbeResult } from '../../../sentinel/index.js';

/** The server answers, but cannot be supervised. */
export function faulty(fault: Fault, detail: string): Extract<ProbeResult, { readonly kind: 'faulty' }> {
  return { kind: 'faulty', fault, detail: detail.slice(0, 500) };
}
