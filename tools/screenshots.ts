// `npm run screenshots`: retakes the guide's screenshots of the live page, with groups that the real core supervises in
// a simulated cluster.

import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Browser, Page } from 'playwright-core';
import { forecast, inspect, previewOf, type GroupSnapshot, type State } from '../sentinel/index.js';
import { eventDocument, type EventDocument } from '../src/api/event.js';
import { createEventList } from '../src/events/history/event-list.js';
import type { World } from '../src/simulator/world/world.js';
import { startHttpBed } from '../test/kit/monitor/http-bed.js';
import { NOW_UNIX_MS } from '../test/kit/monitor/sample-snapshot.js';
import { ROOT } from '../test/kit/source/source-tree.js';
import { createRecordingWorld } from '../test/kit/worlds/recording-world.js';
import { startBrowser } from '../test/kit/browser.js';

const FOLDER = join(ROOT, 'docs/guides/page');
/** How long a group is healthy before the fault, and how long after it the screenshot is taken. */
const HEALTHY_MS = 30_000;
const SINCE_MS = 5000;

interface Scene {
  readonly state: State;
  readonly snapshot: GroupSnapshot;
  readonly events: readonly EventDocument[];
}

/** `happen` injects faults on hosts 5, 6 and 7. The scene is the view of the monitor on host 5. */
function play(group: string, happen: (world: World) => void = () => undefined): Scene {
  const unixOffsetMs = NOW_UNIX_MS - HEALTHY_MS - SINCE_MS;
  const { world, events: told } = createRecordingWorld(group, {
    settings: { group, unixOffsetMs, lease: { lengthMs: 5000, marginMs: 500, unfenceableMs: 5000 } },
  });
  world.run(HEALTHY_MS);
  happen(world);
  world.run(SINCE_MS);
  const list = createEventList();
  for (const [monitor, events] of told) {
    for (const [number, event] of events.entries()) {
      list.add({ number: number + 1, event: eventDocument(group, event, monitor) });
    }
  }
  return { state: world.state(5), snapshot: inspect(world.state(5)), events: list.events() };
}

const loseHost = (world: World): void => world.network.cut(7);
const loseMaster = (world: World): void => world.killServer(5);

interface Screenshot {
  readonly name: string;
  readonly scenes: readonly Scene[];
  readonly size?: { readonly width: number; readonly height: number };
  readonly colorScheme?: 'dark';
  readonly take: (page: Page) => Promise<Buffer>;
}

const wholePage = (page: Page): Promise<Buffer> => page.screenshot({ fullPage: true });

const SCREENSHOTS: readonly Screenshot[] = [
  {
    name: 'groups',
    scenes: [
      play('telemetry', (world) => {
        for (const n of [6, 7]) world.server(n).failsToPromote = true;
        loseMaster(world);
      }),
      play('billing', (world) => {
        for (const n of [5, 6, 7]) world.server(n).refusal = 'cannot-save';
      }),
      play('sessions', (world) => {
        world.kill(6);
        world.kill(7);
      }),
      play('queue', (world) => world.kill(7)),
      play('cache'),
      play('search'),
    ],
    take: wholePage,
  },
  { name: 'failover', scenes: [play('telemetry', loseMaster)], take: wholePage },
  {
    name: 'partition',
    scenes: [play('telemetry', loseHost)],
    take: (page) => page.locator('.card', { has: page.locator('.connectivity') }).screenshot(),
  },
  {
    name: 'switchover',
    scenes: [play('telemetry')],
    take: async (page) => {
      await page.click('summary');
      await page.click('text=Switch over to 10.0.0.6');
      await page.waitForSelector('text=would become');
      return page.locator('dialog').screenshot();
    },
  },
  {
    name: 'phone',
    scenes: [play('telemetry')],
    size: { width: 390, height: 760 },
    colorScheme: 'dark',
    take: (page) => page.screenshot(),
  },
];

async function draw(browser: Browser, { scenes, size, colorScheme, take }: Screenshot): Promise<Buffer> {
  const bed = await startHttpBed({ lag: { lags: lagsOfAnHour } });
  bed.supervisor.snapshots = scenes.map(({ snapshot }) => snapshot);
  const sceneOf = (group: string): Scene => scenes.find(({ snapshot }) => snapshot.group === group)!;
  bed.supervisor.events = (group) => sceneOf(group).events;
  bed.supervisor.forecast = (group) => forecast(sceneOf(group).state);
  bed.supervisor.preview = (group, change) => previewOf(sceneOf(group).state, change);
  const page = await browser.newPage({
    viewport: size ?? { width: 1100, height: 600 },
    colorScheme: colorScheme ?? 'light',
    timezoneId: 'UTC',
  });
  await page.clock.setFixedTime(NOW_UNIX_MS);
  await page.goto(`http://${bed.host}:${bed.server.port}/`);
  await page.waitForSelector(scenes.length === 1 ? 'text=If a host fails' : '.groups');
  const png = await take(page);
  await page.close();
  await bed.server.close();
  return png;
}

/** A quiet hour, in which a replica fell behind for some minutes. */
function lagsOfAnHour(): ReadonlyMap<string, readonly number[]> {
  const lagAt = (n: number, place: number): number => {
    const usual = 30_000 * (1 + Math.sin(place / (5 + n)) * Math.sin(place / 17));
    return Math.round(usual + (n === 7 && place > 220 && place < 240 ? (place - 220) * 20_000 : 0));
  };
  const samples = Array.from({ length: 360 }, (_, place) => place);
  return new Map([6, 7].map((n) => [`10.0.0.${n}:6379`, samples.map((place) => lagAt(n, place))]));
}

/** Reducing the palette shrinks the file to a third. */
function compressed(png: Buffer): Buffer {
  return execFileSync('pngquant', ['--speed', '1', '64', '-'], { input: png });
}

const browser = await startBrowser();
for (const screenshot of SCREENSHOTS) {
  writeFileSync(join(FOLDER, `${screenshot.name}.png`), compressed(await draw(browser, screenshot)));
}
await browser.close();
