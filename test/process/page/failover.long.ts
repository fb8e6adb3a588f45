import { expect } from 'chai';
import type { Browser, Page } from 'playwright-core';
import { Bed } from '../../kit/process/bed.js';
import { startBrowser } from '../../kit/browser.js';

describe('a failover, watched on the live page of another host', () => {
  let bed: Bed;
  let browser: Browser;
  let page: Page;
  before(async () => {
    bed = new Bed();
    await bed.start({ hasSecret: true });
    browser = await startBrowser();
    page = await browser.newPage();
    await page.goto(`http://${bed.address(3)}:8379/`);
    await page.waitForSelector('.connectivity');
  });
  after(async () => {
    await browser.close();
    await bed.close();
  });

  const showsMaster = (address: string) => page.locator('.servers .master th', { hasText: address }).waitFor();

  it('appears without a reload, with each step', async () => {
    await page.waitForSelector('text=telemetry is healthy.');
    await bed.server(1).kill('SIGKILL');
    await showsMaster(bed.address(await bed.waitForSuccessor(1, [3])));
    await page.waitForSelector('text=Failover completed in');
    expect(await page.innerText('.servers')).to.match(/down \(refused\)/);
    await page.waitForSelector('text=telemetry has failed over and accepts writes; its server on m1 is down.');
  });

  it('shows a healthy group once the old master rejoins, and allows a switchover back', async () => {
    await bed.server(1).restart();
    await bed.settle();
    await page.waitForSelector('text=telemetry is healthy.');
    await page.click('summary');
    await page.click(`text=Switch over to ${bed.address(1)}`);
    await page.fill('[name=user]', 'alice');
    await page.fill('[name=secret]', 'correct horse battery');
    await page.keyboard.press('Enter');
    await page.waitForSelector('text=/Done: .* is the master now/');
    await showsMaster(bed.address(1));
  });

  it('is one sentence, on the page and in ts status, if the whole host is lost', async () => {
    await bed.settle();
    bed.monitor(1).kill('SIGKILL');
    await bed.server(1).kill('SIGKILL');
    const sentence = /^m1 is unreachable since [\d :-]+; telemetry has failed over and accepts writes\.$/m;
    await page.locator('h1', { hasText: sentence }).waitFor();
    const { code, stdout } = await bed.ts(3, 'status');
    expect(stdout).to.match(sentence);
    expect(code).to.equal(1);
  });
});
