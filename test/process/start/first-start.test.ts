import { expect } from 'chai';
import { Site } from '../../kit/process/site.js';

describe('the first start of a group', () => {
  let site: Site;

  beforeEach(() => {
    site = new Site();
  });

  afterEach(() => site.close());

  /** Also waits until monitor n has probed every server, and all monitors can vote. */
  const waitForNote = (n: number, wanted: string) =>
    site.waitFor(
      `"${wanted}"`,
      n,
      ({ monitors, servers, notes }) =>
        monitors.every(({ is_live, muted }) => is_live && muted === null) &&
        servers.every(({ status }) => ['claims master', 'waiting'].includes(status.text)) &&
        notes.some(({ text }) => text.includes(wanted)),
    );

  it('does not guess when two servers claim to be master, and continues when one is named', async () => {
    await site.startServer(1);
    await site.startServer(2);
    await site.startServer(3, { follows: 1 });
    await site.server(1).cli('SET', 'k', 'one');
    await site.server(2).cli('SET', 'k', 'two');
    await site.startMonitors();
    for (const n of [1, 2, 3]) await waitForNote(n, 'both claim to be master');
    const shown = await site.ts(3, 'show', 'server');
    expect(shown.code).to.equal(2);
    expect(shown.stdout).to.match(/127\.0\.5\.1 .* claims master .*\n127\.0\.5\.2 .* claims master/);
    expect(shown.stdout).to.include('127.0.5.1:6379 and 127.0.5.2:6379 both claim to be master');
    expect(shown.stdout).to.include(': ts add server 127.0.5.1 127.0.5.2 127.0.5.3');
    expect((await site.document(1)).phase).to.equal('unsettled');
    expect(await site.server(2).cli('GET', 'k')).to.equal('two');

    const named = await site.ts(3, 'add', 'server', site.address(2), site.address(1), site.address(3));
    expect(named.stderr).to.equal('');
    expect(named.code).to.equal(0);
    await site.settle();
    for (const n of [1, 3]) expect(await site.server(n).cli('ROLE')).to.include('slave\n127.0.5.2');
    expect(await site.server(1).cli('GET', 'k')).to.equal('two');
    expect((await site.ts(1, 'show', 'server')).code).to.equal(0);
  });
});
