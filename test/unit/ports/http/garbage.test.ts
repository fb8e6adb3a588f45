import { expect } from 'chai';
import fc from 'fast-check';
import { ask, sendBytes, startHttpBed, type HttpBed } from '../../../kit/monitor/http-bed.js';
import { bySuite } from '../../../kit/sweeps.js';

const VALID = Buffer.from(
  'PUT /api/v1/groups/telemetry/order HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Type: application/json\r\n' +
    'Content-Length: 22\r\nConnection: close\r\n\r\n{"order":["10.0.0.5"]}',
);

describe('garbage on the HTTP port', () => {
  let bed: HttpBed;

  before(async () => {
    bed = await startHttpBed();
  });

  after(() => bed.server.close());

  afterEach(async () => {
    expect((await ask(bed, '/healthz')).status, 'health after the garbage').to.equal(200);
    expect(bed.logged).to.deep.equal([]);
  });

  it('gets an error or a closed connection, whatever the bytes', async () => {
    const bytes = fc.uint8Array({ maxLength: 2000 }).map((array) => Buffer.from(array));
    await fc.assert(
      fc.asyncProperty(fc.array(bytes, { maxLength: 3 }), async (chunks) => {
        expect(await sendBytes(bed, chunks)).to.match(/^($|HTTP\/1\.1 4|\()/);
      }),
      { numRuns: bySuite({ short: 20, long: 150 }) },
    );
  });

  it('gets a response or a closed connection if a valid request is mutated', async () => {
    const place = fc.integer({ min: 0, max: VALID.length - 1 });
    await fc.assert(
      fc.asyncProperty(
        fc.array(fc.tuple(place, fc.integer({ min: 0, max: 255 })), { maxLength: 4 }),
        place,
        async (edits, cut) => {
          const bytes = Buffer.from(VALID);
          for (const [at, value] of edits) bytes[at] = value;
          const answer = await sendBytes(bed, [bytes.subarray(0, cut), bytes.subarray(cut)]);
          expect(answer).to.match(/^($|HTTP\/1\.1 [24]|\()/);
        },
      ),
      { numRuns: 150 },
    );
  });

  it('gets 200 or 400 for any JSON in the body', async () => {
    await fc.assert(
      fc.asyncProperty(fc.json(), async (rawBody) => {
        const { status } = await ask(bed, '/api/v1/groups/telemetry/order', { method: 'PUT', rawBody });
        expect(status).to.be.oneOf([200, 400]);
      }),
      { numRuns: 80 },
    );
  });

  for (const [title, request, status] of [
    ['an unknown method', 'FOO / HTTP/1.1\r\nHost: x\r\n\r\n', 400],
    ['CONNECT', 'CONNECT x:1 HTTP/1.1\r\nHost: x\r\n\r\n', 400],
    ['another protocol', '*1\r\n$4\r\nPING\r\n', 400],
    ['no header Host', 'GET /healthz HTTP/1.1\r\n\r\n', 400],
    ['a path that is none', 'GET http://[/ HTTP/1.1\r\nHost: x\r\n\r\n', 400],
    ['an unknown expectation', 'GET / HTTP/1.1\r\nHost: x\r\nExpect: x\r\n\r\n', 417],
    ['too large headers', `GET / HTTP/1.1\r\nHost: x\r\nX-Long: ${'a'.repeat(9000)}\r\n\r\n`, 431],
    [
      'a wrong chunk',
      'POST /api/v1/groups/telemetry/failover HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Type: application/json\r\n' +
        'Transfer-Encoding: chunked\r\n\r\nzz\r\n{}\r\n',
      400,
    ],
    ['a wrong length', 'POST / HTTP/1.1\r\nHost: x\r\nContent-Length: ten\r\n\r\n', 400],
  ] as const) {
    it(`is refused with a JSON document: ${title}`, async () => {
      const tooLarge = () => bed.reception.limits.counts().get('request_size') ?? 0;
      const before = tooLarge();
      const answer = await sendBytes(bed, [Buffer.from(request)]);
      expect(tooLarge() - before).to.equal(Number(status === 431));
      const [head = '', body = ''] = answer.split('\r\n\r\n');
      expect(head).to.match(new RegExp(`^HTTP/1.1 ${status} `));
      expect(JSON.parse(body)).to.have.nested.property('error.code', 'E_USAGE');
    });
  }

  it('refuses unknown and repeated query parameters', async () => {
    const statusOf = async (query: string) => (await ask(bed, `/api/v1/groups/telemetry/history?${query}`)).status;
    expect([await statusOf('limit=5'), await statusOf('last=5'), await statusOf('limit=5&limit=6')]).to.deep.equal([
      200, 400, 400,
    ]);
  });
});
