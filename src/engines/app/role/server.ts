import { isDeepStrictEqual } from 'node:util';
import type { ActionResult, ServerId, ServerReport } from '../../../../sentinel/index.js';
import type { EngineServer } from '../../contract/engine.js';
import { POSITION, reportOf, type Failure, type Order, type Statement } from './statement.js';
import type { AppClient } from './app-client.js';

type Answer = Statement | Failure;

/** One application process. */
export function createAppServer(server: ServerId, client: AppClient): EngineServer {
  const say = (timeoutMs: number, order?: Order): Promise<Answer> =>
    client.run<Answer>(
      timeoutMs,
      (ask) => ask(order),
      (failure) => failure,
    );
  const resultOf = (reason: string | null): ActionResult =>
    reason === null ? DONE : { isDone: false, reason: `${server} ${reason}` };
  let latest: ServerReport | null = null;
  const probe: EngineServer['probe'] = async (timeoutMs) => {
    const answer = await say(timeoutMs);
    if (answer.kind === 'failure') return answer.result;
    latest = reportOf(answer);
    return latest;
  };
  return {
    server,
    probe,
    pulse: async (timeoutMs) => {
      const before = latest;
      const result = await probe(timeoutMs);
      return isDeepStrictEqual(result, before) ? { kind: 'alive' } : result;
    },
    promote: async ({ timeoutMs, opens, isReturn }) => {
      const promoted = await client.run<string | null>(
        timeoutMs,
        async (ask) => {
          if (isReturn === true && whyNot(await ask(), isActive) === null) return null;
          return whyNot(await ask({ role: 'active', works: opens }), (now) => isActive(now) && now.works === opens);
        },
        ({ why }) => why,
      );
      return resultOf(promoted);
    },
    fence: async ({ timeoutMs }) => {
      const answer = await say(timeoutMs, { works: false });
      const result = resultOf(whyNot(answer, ({ works }) => !works));
      return result.isDone ? { ...DONE, doubt: null } : { ...result, server: stateIn(answer) };
    },
    // A process that does not work refuses its clients by itself.
    dismiss: () => Promise.resolve(DONE),
    unfence: async ({ timeoutMs, isWanted }) => {
      if (isWanted?.() === false) return resultOf('stays fenced: opening it is no longer wanted');
      return resultOf(whyNot(await say(timeoutMs, { works: true }), ({ works }) => works));
    },
    follow: async (master, { timeoutMs }) => {
      const answer = await say(timeoutMs, { role: 'standby', follows: master });
      return resultOf(whyNot(answer, ({ follows }) => follows === master));
    },
    hold: async (forMs, timeoutMs) => resultOf(whyNot(await say(timeoutMs, { pause_ms: forMs }))),
    resume: async ({ timeoutMs }) => resultOf(whyNot(await say(timeoutMs, { pause_ms: 0 }))),
    onConnectionLost: (listener) => client.onLost(listener),
    onProcess: (listener) => client.onMet(listener),
    close: () => Promise.resolve(client.close()),
  };
}

const DONE = { isDone: true, position: POSITION } as const;

function isActive({ follows }: Statement): boolean {
  return follows === null;
}

/** Why an order was not carried out; null when the process says that it was. */
function whyNot(answer: Answer, isObeyed: (now: Statement) => boolean = () => true): string | null {
  if (answer.kind === 'failure') return answer.why;
  return isObeyed(answer) ? null : 'answered, but did not do what it was told';
}

function stateIn(answer: Answer): 'gone' | 'silent' | 'answers' {
  if (answer.kind === 'statement') return 'answers';
  if (answer.result.kind === 'refused') return 'gone';
  return answer.result.kind === 'silent' ? 'silent' : 'answers';
}
