import { hostOf, type GroupEvent } from '../../../sentinel/index.js';
import { eventDetail, eventName } from '../../texts/events.js';

export function eventLine(event: GroupEvent): string {
  const text = eventDetail(event);
  const parts = [eventName(event)];
  if ('epoch' in event) parts.push(`e${event.epoch}`);
  if ('server' in event) parts.push(hostOf(event.server));
  if ('monitor' in event) parts.push(`m:${hostOf(event.monitor)}`);
  if (event.kind === 'masterChanged') parts.push(`${hostOf(event.former)} -> ${hostOf(event.master)}`);
  if (text !== undefined) parts.push(`(${text})`);
  return parts.join(' ');
}
