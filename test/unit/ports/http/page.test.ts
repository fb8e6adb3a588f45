import { expect } from 'chai';
import { ask } from '../../../kit/monitor/http-bed.js';
import { useHttpBed } from './use-http-bed.js';

const GZIP = { headers: { 'Accept-Encoding': 'gzip' } };

describe('the files of the live page', () => {
  const bed = useHttpBed();

  it('are complete, cacheable, and smaller than 50 KB', async () => {
    const { text } = await ask(bed, '/');
    const urls = new Set([...text.matchAll(/"(\/page\/[^"]+)"/g)].map(([, url = '']) => url));
    expect([...urls].map((url) => url.split('/').at(-1))).to.deep.equal(['icon.svg', 'page.css', 'main.js']);
    let bytes = text.length;
    for (const url of urls) {
      const { status, headers } = await ask(bed, url, GZIP);
      expect([url, status]).to.deep.equal([url, 200]);
      expect(headers['cache-control']).to.include('immutable');
      bytes += Number(headers['content-length']);
    }
    expect(bytes).to.be.below(50_000);
  });

  it('are compressed for clients that accept it', async () => {
    const [, url = ''] = /href="(\/page\/[^"]+\.css)"/.exec((await ask(bed, '/')).text) ?? [];
    const [plain, gzipped] = [await ask(bed, url), await ask(bed, url, GZIP)];
    expect(gzipped.headers['content-encoding']).to.equal('gzip');
    expect(Number(gzipped.headers['content-length'])).to.be.below(Number(plain.headers['content-length']));
  });

  it('may load only scripts, styles and data of this monitor, and not be framed', async () => {
    const { headers } = await ask(bed, '/');
    const policy = String(headers['content-security-policy']);
    expect(policy).to.match(/^default-src 'none'; script-src 'self'; style-src 'self'; /);
    expect(policy).to.include("frame-ancestors 'none'");
    expect(policy).not.to.include('unsafe');
  });

  it('are not found under the name of another version, or outside the page', async () => {
    const { text } = await ask(bed, '/');
    const [, version = ''] = /\/page\/(\w+)\//.exec(text) ?? [];
    for (const path of ['0123456789abcdef/main.js', `${version}/page/main.js`, `${version}/..%2f..%2fpackage.json`]) {
      expect((await ask(bed, `/page/${path}`)).status).to.equal(404);
    }
  });
});
