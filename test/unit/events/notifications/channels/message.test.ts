import { readFileSync } from 'node:fs';
import { expect } from 'chai';
import { messageOf } from '../../../../../src/events/notifications/channels/channel.js';
import { entry } from '../../history/entries.js';

describe('the message about an event', () => {
  const down = entry(6, 1, { event: 'server-down', text: 'the old master is down', data: { server: '10.0.0.5:6379' } });
  const changed = entry(6, 2, { event: 'master-changed', version: 2, data: { former: '10.0.0.5:6379' } });
  const events = [down.event, changed.event];

  it('explains why there is a new master', () => {
    expect(messageOf(changed.event, () => events)).to.deep.equal({
      schema: 1,
      ...changed.event,
      details: ['the old master is down'],
    });
  });

  it('has the fields that the guide shows', () => {
    const guide = readFileSync(new URL('../../../../../docs/guides/notifications.md', import.meta.url), 'utf8');
    const sample: unknown = JSON.parse(/```json\n([^]*?)```/.exec(guide)?.[1] ?? '');
    expect(sample).to.have.all.keys(Object.keys(messageOf(changed.event, () => events)));
  });

  it('has no details for other events', () => {
    expect(messageOf(down.event, () => events).details).to.deep.equal([]);
  });
});
