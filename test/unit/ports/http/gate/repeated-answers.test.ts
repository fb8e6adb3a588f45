import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { expect } from 'chai';
import { createRepeatedAnswers } from '../../../../../src/ports/http/gate/repeated-answers.js';
import { sampleSnapshot } from '../../../../kit/monitor/sample-snapshot.js';
import { sendBytes, startHttpBed, type HttpBed } from '../../../../kit/monitor/http-bed.js';

const PARSED = 'http.server.request.start';

describe('a probe that comes again and again', () => {
  let bed: HttpBed;
  let parsed = 0;
  const count = (): void => void (parsed += 1);
  const send = (text: string): Promise<string> => sendBytes(bed, [Buffer.from(text)]);

  beforeEach(async () => {
    bed = await startHttpBed();
    bed.supervisor.snapshots = [sampleSnapshot()];
    parsed = 0;
    subscribe(PARSED, count);
  });
  afterEach(async () => {
    unsubscribe(PARSED, count);
    await bed.server.close();
  });

  it('is not parsed each time, and gets a new answer as soon as the group changes', async () => {
    const probe = 'GET /liveness HTTP/1.0\r\n\r\n';
    for (let n = 0; n < 10; n++) expect(await send(probe)).to.include('"state": "ok"');
    expect(parsed).to.be.within(1, 9);
    bed.supervisor.snapshots = [sampleSnapshot({ hasQuorum: false })];
    expect(await send(probe)).to.include('"state": "no-quorum"');
  });

  it('does not get the answer to a later request of another client', async () => {
    const first = 'GET /healthz HTTP/1.1\r\nHost: a\r\n\r\n';
    await send(`${first}GET /liveness HTTP/1.0\r\n\r\n`);
    expect(await send(first))
      .to.include('"reasons"')
      .and.not.to.include('"state"');
  });
});

describe('repeated answers', () => {
  it('are limited in age, in number, and in the size of their request', () => {
    let nowMs = 0;
    const answers = createRepeatedAnswers(() => nowMs);
    const keep = (text: string) =>
      answers.keep(Buffer.from(text), { bytes: Buffer.from('ok'), isStillTrue: () => true });
    const has = (text: string): boolean => answers.find(Buffer.from(text)) !== null;
    for (let n = 0; n < 300; n++) keep(String(n));
    keep('x'.repeat(2000));
    expect(['0', '299', 'x'.repeat(2000)].map(has)).to.deep.equal([false, true, false]);
    nowMs = 1000;
    expect(has('299')).to.equal(false);
  });
});
