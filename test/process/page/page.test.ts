import { expect } from 'chai';
import { questionDigest } from '../../../src/api/consent.js';
import { requireConsent } from '../../../src/monitor/cluster/consequences.js';
import type { Browser, Page } from 'playwright-core';
import { generateKey } from '../../../src/api/signature.js';
import { keyText } from '../../../src/api/signed-request.js';
import { accessKeyOf } from '../../kit/monitor/access-key.js';
import { startHttpBed, type HttpBed } from '../../kit/monitor/http-bed.js';
import { sampleSnapshot, sampleServer, sampleView } from '../../kit/monitor/sample-snapshot.js';
import { startBrowser } from '../../kit/browser.js';

describe('the live page', () => {
  let browser: Browser;
  let bed: HttpBed;
  let page: Page;
  let errors: string[];

  before(async () => {
    browser = await startBrowser();
  });
  after(() => browser.close());
  beforeEach(async () => {
    bed = await startHttpBed();
    page = await browser.newPage();
    errors = [];
    page.on('console', (message) => errors.push(message.text()));
    page.on('pageerror', (error) => errors.push(error.message));
  });
  afterEach(async () => {
    await page.close();
    await bed.server.close();
  });

  const open = async (path = '') => {
    await page.goto(`http://${bed.host}:${bed.server.port}/${path}`);
    await page.waitForSelector('h1');
  };
  const title = () => page.textContent('h1');
  const logIn = async (secret: string) => {
    await page.fill('[name=user]', 'alice');
    await page.fill('[name=secret]', secret);
    await page.keyboard.press('Enter');
  };

  it('shows a healthy group immediately, without console errors', async () => {
    await open();
    expect(await title()).to.equal('telemetry is healthy.');
    expect(await page.innerText('.servers tbody')).to.include('10.0.0.5\tmaster\t✓ ok');
    expect(errors).to.deep.equal([]);
  });

  it('lists the unhealthy group first, and shows its problem after one click', async () => {
    const note = { kind: 'onlyServerDown', server: sampleServer().server } as const;
    const broken = sampleSnapshot({ group: 'billing', master: null, notes: [note] });
    bed.supervisor.snapshots = [sampleSnapshot(), broken];
    await open();
    expect(await page.title()).to.equal('✕ billing has no master.');
    await page.click('.grid a');
    await page.waitForSelector('.notes');
    expect(await page.innerText('.notes')).to.include('10.0.0.5:6379 is down');
  });

  it('shows 20 groups on a phone without scrolling sideways, with names, engines and addresses @long', async () => {
    const { lease, self } = sampleSnapshot();
    const settings = { ...bed.supervisor.settings('telemetry')!, virtualAddresses: [{ address: '192.168.100.200' }] };
    bed.supervisor.snapshots = Array.from({ length: 20 }, (_, n) =>
      sampleSnapshot({ group: `customer-sessions-${n}`, lease: { ...lease, localMonitor: self } }),
    );
    bed.supervisor.settings = () => settings;
    bed.supervisor.nameOf = (monitor) => `db${monitor[7]}`;
    await page.setViewportSize({ width: 390, height: 760 });
    await open();
    expect(await page.locator('.grid .master').count()).to.equal(20);
    expect(await page.innerText('.grid')).to.match(
      /sessions-0\s+redis[^]*db5\s+10\.0\.0\.5\s+master\s+192\.168\.100\.200/,
    );
    expect(await page.evaluate('document.documentElement.scrollWidth')).to.equal(390);
  });

  it('shows the unhealthy one of many groups first, and finds any other @long', async () => {
    bed.supervisor.snapshots = Array.from({ length: 200 }, (_, n) =>
      sampleSnapshot({ group: `cache-${n}`, ...(n === 150 && { master: null }) }),
    );
    await open();
    const shown = await page.locator('.grid a').allInnerTexts();
    expect([shown[0], shown.length]).to.deep.equal(['cache-150', 60]);
    await page.fill('input[type=search]', 'Cache-199 redis');
    await page.waitForSelector('text=Showing 1 of 1 matches');
    expect(await page.locator('.grid a').allInnerTexts()).to.deep.equal(['cache-199']);
  });

  it('shows a network partition', async () => {
    const lost = { evidence: 'silent', isDown: true } as const;
    const { monitors, servers } = sampleSnapshot();
    bed.supervisor.snapshots = [
      sampleSnapshot({
        monitors: monitors.map((each, index) => ({ ...each, isLive: index < 2 })),
        servers: servers.map((each, index) => ({
          ...each,
          views: each.views.slice(0, 2).map((seen) => ({ ...seen, view: sampleView(index < 2 ? {} : lost) })),
        })),
      }),
    ];
    await open();
    await page.waitForSelector('.connectivity');
    expect(await page.innerText('.connectivity tbody')).to.equal(
      '10.0.0.5\t\tyes\tno\n10.0.0.6\tyes\t\tno\n10.0.0.7\t?\t?\t',
    );
    expect(await page.locator('.connectivity th.partition').allInnerTexts()).to.deep.equal(['10.0.0.7']);
  });

  it('shows on every host when the virtual address expires', async () => {
    const { lease, monitors } = sampleSnapshot();
    const localMonitor = monitors[1]!.monitor;
    bed.supervisor.snapshots = [sampleSnapshot({ lease: { ...lease, isOn: true, localMonitor, heldMs: 3600 } })];
    const away = { isHere: false, heldForMs: null, kernelSeconds: null, seenAt: null, problem: null };
    bed.supervisor.addresses = async () => [{ address: '10.0.0.100/24', interfaceName: 'eth0', ...away }];
    await open();
    await page.waitForSelector(
      'text="10.0.0.100/24 is assigned to 10.0.0.6. It expires in 3.6 s unless the lease is renewed."',
    );
  });

  it('never interprets text from a server as HTML', async () => {
    bed.supervisor.snapshots = [sampleSnapshot({ group: '<img src=x onerror=alert(1)>' })];
    await open();
    expect(await title()).to.equal('<img src=x onerror=alert(1)> is healthy.');
  });

  it('marks its data as stale while the monitor is not responding, and reconnects @long', async () => {
    await open();
    const { port } = bed.server;
    await bed.server.close();
    const warning = await page.waitForSelector('.disconnected');
    expect(await page.title()).to.equal('? 127.0.0.1 is not responding');
    expect(await warning.innerText()).to.match(/^127.0.0.1 is not responding. Last updated \d+ seconds? ago/);
    expect(await warning.$$eval('a', (links) => links.map((link) => link.textContent))).to.include('10.0.0.6');
    bed = await startHttpBed({ port });
    await page.waitForSelector('text=live from 127.0.0.1');
    await page.waitForSelector('.disconnected', { state: 'detached' });
  });

  it('previews an action, and performs it for an operator who knows the secret', async () => {
    await bed.server.close();
    bed = await startHttpBed({ secret: 'correct horse battery' });
    const [former, master] = sampleSnapshot().order;
    bed.supervisor.preview = () => ({ kind: 'switchover', former: former!, master: master!, timeoutMs: 2000 });
    await open();
    await page.click('summary');
    await page.click('text=Switch over to 10.0.0.6');
    await page.waitForSelector('text=/10.0.0.6:6379 would become the master, .* none would be lost/');
    await logIn('a wrong one');
    await page.waitForSelector('text=/Failed: .*signature does not match/');
    expect(bed.supervisor.requests).to.deep.equal([]);
    await logIn('correct horse battery');
    await page.waitForSelector('text=Done: the order is set');
    const order = ['10.0.0.6:6379', '10.0.0.5:6379', '10.0.0.7:6379'];
    expect(bed.supervisor.requests).to.deep.equal([{ group: 'telemetry', change: { kind: 'order', order } }]);
    expect(bed.reception.entries.at(-1)).to.include({ user: 'alice', outcome: 'done' });
  });

  it('shows what a switchover would lose, and confirms only that', async () => {
    const [asked, loss] = [[] as unknown[], 'telemetry: the slot cdc is lost'];
    bed.supervisor.judgeSwitchover = async (_group, _change, consent) => {
      asked.push(consent.confirmation);
      requireConsent({ risks: [], losses: [loss] }, consent);
    };
    await open();
    await page.click('summary');
    await page.click('text=Switch over to 10.0.0.6');
    await logIn('correct horse battery');
    await page.waitForSelector(`text=Nothing was changed yet. ${loss}`);
    await page.click('text=Accept the loss');
    await page.waitForSelector('text=/^. Done:/');
    expect(asked).to.deep.equal([false, questionDigest(loss)]);
  });

  it('asks for a key if anonymous reads are denied, acts under its name, and asks again when it is revoked', async () => {
    await bed.server.close();
    bed = await startHttpBed({ secret: 'correct horse battery' });
    const key = generateKey('oncall');
    bed.supervisor.policy = { anonymous: 'deny', keys: [accessKeyOf(key, 'operate')] };
    await page.goto(`http://${bed.host}:${bed.server.port}/`);
    await logIn(keyText(generateKey('oncall')));
    await page.waitForSelector('text=/Failed: the signature does not match the access key/');
    await logIn(keyText(key));
    await page.click('summary');
    await page.click('button:has-text("Pause")');
    await page.fill('[name=reason]', 'new disks');
    await page.keyboard.press('Enter');
    await page.waitForSelector('text=/^. Done:/');
    expect(bed.reception.entries.at(-1)).to.include({ by: 'key', key: 'oncall', user: 'alice', outcome: 'done' });
    bed.supervisor.policy = { anonymous: 'deny', keys: [] };
    await page.waitForSelector('text=/Failed: .* has been revoked/');
  });

  it('offers no login over plain HTTP from another machine @long', async () => {
    await bed.server.close();
    bed = await startHttpBed({ secret: 'correct horse battery' });
    await page.close();
    // The monitor poses as a proxy, so that the browser sees a remote address.
    page = await browser.newPage({ proxy: { server: `http://${bed.host}:${bed.server.port}` } });
    await page.goto('http://10.0.0.5:8379/');
    await page.click('summary');
    await page.click('button:has-text("Pause")');
    await page.waitForSelector('dialog >> text=You cannot log in over plain HTTP');
    expect(await page.locator('[name=secret]').count()).to.equal(0);
    bed.supervisor.policy = { anonymous: 'deny', keys: [] };
    await page.waitForSelector('text=This cluster requires a login');
    expect(await page.innerText('main')).to.include('You cannot log in over plain HTTP');
    expect(await page.locator('input').count()).to.equal(0);
  });

  it('asks for the reason for a pause', async () => {
    await open();
    await page.click('summary');
    await page.click('button:has-text("Pause")');
    await page.fill('[name=reason]', 'new disks');
    await page.fill('[name=user]', 'alice');
    await page.keyboard.press('Enter');
    await page.waitForSelector('text=/^. Done:/');
    expect(bed.supervisor.requests[0]?.change).to.have.nested.property('pause.reason', 'new disks');
  });
});
