// Renders the guarantees of all groups: one line for those in force, and one entry for each reason why some are not.

import { GUARANTEE_TITLES, GUARANTEES, type Guarantee, type GuaranteeDocument } from '../../api/guarantee.js';
import type { GroupOverview } from '../../api/overview.js';
import { countText } from '../../platform/values/measure-text.js';
import { printable } from '../../platform/values/printable.js';
import { withGroup } from '../../texts/advice.js';
import { listText } from '../../texts/outcome-text.js';
import type { Style } from '../terminal/style.js';
import { wrapText } from '../terminal/wrap.js';

const MAX_EXCEPTIONS = 5;
const MAX_NAMES = 3;

type Group = Pick<GroupOverview, 'group' | 'guarantees'>;

interface Exception extends Omit<GuaranteeDocument, 'guarantee'> {
  readonly guarantees: readonly Guarantee[];
  readonly groups: string[];
}

export function guaranteeLines(
  groups: readonly Group[],
  { width }: Required<Style>,
  isAll: boolean,
): readonly string[] {
  const all = groups.flatMap(({ guarantees }) => guarantees);
  if (all.length === 0) return [];
  const inForce = GUARANTEES.flatMap((name) => {
    const applying = all.filter(({ guarantee }) => guarantee === name);
    const count = applying.filter(({ is_in_force }) => is_in_force === true).length;
    const share = count === applying.length ? '' : ` (${count} of ${applying.length} groups)`;
    return count === 0 ? [] : GUARANTEE_TITLES[name] + share;
  });
  const exceptions = exceptionsIn(groups);
  const shown = isAll ? exceptions : exceptions.slice(0, MAX_EXCEPTIONS);
  const omitted = exceptions.length - shown.length;
  const indented = (text: string) => wrapText(printable(text), width - 2).map((line) => `  ${line}`);
  return [
    ...wrapText(`Guarantees in force: ${inForce.join(', ') || 'none'}`, width),
    ...shown.flatMap((each) => [
      ...wrapText(printable(headingOf(each, isAll)), width),
      ...indented([each.reason, ...adviceOf(each, groups.length)].join(' ')),
    ]),
    ...(omitted > 0
      ? wrapText(`Not shown: ${countText(omitted, 'more reason')}. To list them: ts status --all`, width)
      : []),
  ];
}

/** In the order of the guarantees, which is that of their importance. */
function exceptionsIn(groups: readonly Group[]): readonly Exception[] {
  const merged = new Map<string, Exception>();
  for (const { group, guarantees: own } of groups) {
    const lacking = own.filter(({ is_in_force }) => is_in_force !== true);
    for (const { is_in_force, reason, advice } of new Map(lacking.map((each) => [each.reason, each])).values()) {
      const guarantees = lacking.flatMap((each) => (each.reason === reason ? each.guarantee : []));
      const key = [reason, ...guarantees].join();
      if (merged.get(key)?.groups.push(group) === undefined)
        merged.set(key, { is_in_force, reason, advice, guarantees, groups: [group] });
    }
  }
  const rankOf = ({ guarantees }: Exception) => GUARANTEES.findIndex((each) => guarantees.includes(each));
  return [...merged.values()].toSorted((a, b) => rankOf(a) - rankOf(b));
}

function headingOf({ is_in_force, guarantees, groups }: Exception, isAll: boolean): string {
  const names =
    isAll || groups.length <= MAX_NAMES ? groups : [...groups.slice(0, MAX_NAMES), `${groups.length - MAX_NAMES} more`];
  const titles = guarantees.map((each) => GUARANTEE_TITLES[each]).join(', ');
  return `${is_in_force === null ? 'Unknown' : 'Not in force'} for ${listText(names)}: ${titles}`;
}

/** A suggested command names the first of the groups. */
function adviceOf({ advice, groups: [first = ''] }: Exception, groupCount: number): readonly string[] {
  return advice === null ? [] : [groupCount > 1 ? withGroup(advice, first) : advice];
}
