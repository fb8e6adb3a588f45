// Draws the results of the scale benchmark as an SVG picture: one panel per metric, with logarithmic axes.

import { digits } from '../report.js';
import { MONITORS } from './plan.js';
import type { Metric, Result } from './results.js';

const PANELS: readonly (readonly [Metric, string])[] = [
  ['cpu', 'CPU of a monitor at rest (% of a core)'],
  ['rss', 'Memory of a monitor (MB)'],
  ['kill', 'All masters killed: until all are back (s)'],
  ['cut', 'Their host cut off: until all are back (s)'],
];
const CURVES = {
  quorate: { name: 'Quorate', color: '#0969da' },
  sentinel: { name: 'redis-sentinel', color: '#bc4c00' },
} as const;
const [COLUMNS, WIDTH, HEIGHT, LEGEND_HEIGHT] = [2, 420, 280, 40];
const PLOT = { left: 55, right: WIDTH - 30, top: 45, bottom: HEIGHT - 50 };

/** Of several results for the same point, the last counts. */
export function chartOf(all: readonly Result[]): string {
  const latest = new Map(all.map((result) => [[result.metric, result.monitor, result.groups].join(), result]));
  const results = [...latest.values()].filter(({ value }) => value > 0).toSorted((a, b) => a.groups - b.groups);
  const panels = PANELS.map(([metric, title]) => ({ title, points: results.filter((each) => each.metric === metric) }))
    .filter(({ points }) => points.length > 0)
    .map(({ title, points }, place) => {
      const corner = `${(place % COLUMNS) * WIDTH} ${LEGEND_HEIGHT + Math.floor(place / COLUMNS) * HEIGHT}`;
      return `<g transform="translate(${corner})">\n${panelOf(title, points).join('\n')}\n</g>`;
    });
  const size = `${COLUMNS * WIDTH} ${LEGEND_HEIGHT + Math.ceil(panels.length / COLUMNS) * HEIGHT}`;
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${size}" font-family="sans-serif" font-size="12" role="img">`,
    '<title>Quorate and redis-sentinel, by the number of groups</title>',
    '<rect width="100%" height="100%" fill="#fff"/>',
    ...MONITORS.map((monitor, place) => {
      const { name, color } = CURVES[monitor];
      return text(PLOT.left + 80 * place, 25, name, `fill="${color}" font-size="14" font-weight="bold"`);
    }),
    text(COLUMNS * WIDTH - 30, 25, '● real servers, ○ stand-ins, &gt; not finished by then', 'text-anchor="end"'),
    ...panels,
    '</svg>',
    '',
  ].join('\n');
}

function panelOf(title: string, points: readonly Result[]): readonly string[] {
  const sizes = [...new Set(points.map(({ groups }) => groups))];
  const decades = decadesAround(points.map(({ value }) => value));
  const [x, y] = [scaleOf(sizes, PLOT.left + 20, PLOT.right - 10), scaleOf(decades, PLOT.bottom, PLOT.top)];
  const isUpper = (point: Result) =>
    points.every(({ groups, value }) => groups !== point.groups || value <= point.value);
  return [
    text(PLOT.left, 20, title, 'font-size="14" font-weight="bold"'),
    ...decades.flatMap((value) => [
      `<path d="M${PLOT.left} ${y(value)}H${PLOT.right}" stroke="#d0d7de"/>`,
      text(PLOT.left - 6, y(value) + 4, String(value), 'text-anchor="end"'),
    ]),
    ...sizes.map((groups) => text(x(groups), PLOT.bottom + 28, groups.toLocaleString('en'), 'text-anchor="middle"')),
    text((PLOT.left + PLOT.right) / 2, PLOT.bottom + 44, 'groups', 'text-anchor="middle"'),
    ...MONITORS.flatMap((monitor) => {
      const { color } = CURVES[monitor];
      const own = points.filter((point) => point.monitor === monitor);
      const line = own.map(({ groups, value }) => `${x(groups)},${y(value)}`).join(' ');
      const marks = own.flatMap((point) => {
        const [cx, cy] = [x(point.groups), y(point.value)];
        const label = `${point.isLowerBound === true ? '&gt; ' : ''}${digits(point.value)}`;
        return [
          `<circle cx="${cx}" cy="${cy}" r="4" fill="${point.hasStandIns ? '#fff' : color}" stroke="${color}" stroke-width="2"/>`,
          text(cx, cy + (isUpper(point) ? -9 : 16), label, `fill="${color}" text-anchor="middle" font-size="11"`),
        ];
      });
      return [`<polyline points="${line}" fill="none" stroke="${color}" stroke-width="2"/>`, ...marks];
    }),
  ];
}

/** The powers of ten that enclose the values. */
function decadesAround(values: readonly number[]): readonly number[] {
  const [low, high] = [Math.floor(Math.log10(Math.min(...values))), Math.floor(Math.log10(Math.max(...values))) + 1];
  return Array.from({ length: high - low + 1 }, (_, step) => Number(`1e${low + step}`));
}

/** Maps the smallest value to `from` and the largest to `to`. */
function scaleOf(values: readonly number[], from: number, to: number): (value: number) => number {
  const [low, high] = [Math.min(...values), Math.max(...values)];
  return (value) => Math.round(from + ((to - from) * Math.log(value / low)) / (Math.log(high / low) || 1));
}

function text(x: number, y: number, content: string, attributes: string): string {
  return `<text x="${x}" y="${y}" ${attributes}>${content}</text>`;
}
