import type { ErrorDocument } from '../../../../src/api/error.js';
import { FairScheduler } from '../../../../src/net/client-limits/scheduler.js';
import { systemTimers } from '../../../../src/platform/timers.js';
import { ask, startHttpBed, type HttpBed, type Reply } from '../../../kit/monitor/http-bed.js';

type Options = Parameters<typeof startHttpBed>[0] & {
  /** Charges clients for their CPU time, as a monitor does. Each request of a busy test then takes ten times as long. */
  readonly isThrottled?: boolean;
};
/** `address` is `host:port`. */
type RunningBed = HttpBed & { readonly address: string };

export interface UsedHttpBed extends RunningBed {
  /** Replaces the server and its supervisor for the rest of the test. */
  restart(options?: Options): Promise<void>;
  /** Starts a further server, which is also closed after the test. */
  startOther(options?: Options): Promise<RunningBed>;
}

/** Gives each test of a `describe` a new HTTP server. The fields of the result are those of the current test. */
export function useHttpBed(options?: Options): UsedHttpBed {
  const started: HttpBed[] = [];
  const startOther = async (own?: Options): Promise<RunningBed> => {
    const free = new FairScheduler({ timers: systemTimers, processorMs: () => 0, onThrottled: () => undefined });
    const other = await startHttpBed(own?.isThrottled === true ? own : { scheduler: free, ...own });
    started.push(other);
    return { ...other, address: `${other.host}:${other.server.port}` };
  };
  const restart = async (own?: Options): Promise<void> => void Object.assign(bed, await startOther(own));
  const bed = { restart, startOther } as UsedHttpBed;
  beforeEach(() => restart(options));
  afterEach(() => Promise.all(started.splice(0).map(({ server }) => server.close())));
  return bed;
}

/** The status of a reply, and the fields of its error document if it has one. */
export function errorOf({ status, json }: Reply) {
  return { status, ...(json as Partial<ErrorDocument> | null)?.error };
}

export async function nonceOf(bed: HttpBed): Promise<string> {
  return ((await ask(bed, '/api/v1/nonce')).json as { nonce: string }).nonce;
}
