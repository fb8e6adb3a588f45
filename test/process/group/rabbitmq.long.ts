import { expect } from 'chai';
import type { EventMessage } from '../../../src/events/notifications/channels/channel.js';
import { startRabbitMq, type RabbitMq } from '../../kit/servers/rabbitmq.js';
import { waitFor } from '../../kit/wait-for.js';
import { Site } from '../../kit/process/site.js';

describe('events in RabbitMQ', () => {
  let site: Site;
  let broker: RabbitMq;
  const arrived: { readonly key: string; readonly message: EventMessage }[] = [];
  before(async () => {
    site = new Site();
    const [started] = await Promise.all([startRabbitMq(site.address(1).replace(/1$/, '9')), site.startServers()]);
    broker = started;
    await broker.ask(async (channel) => {
      await channel.assertExchange('quorate', 'topic', { durable: true });
      await channel.assertQueue('all', { durable: true });
      await channel.bindQueue('all', 'quorate', 'telemetry.*');
    });
    // Requests with an error are sent only to a channel that asks for all requests.
    await site.startMonitors({
      notifications: [{ name: 'broker', type: 'amqp', url: broker.url, events: ['request', 'master-changed'] }],
    });
    await site.settle();
  });
  after(async () => {
    await site.close();
    await broker.close();
  });

  /** Requests that are refused, but leave an event with a number each: one at each monitor. */
  const ask = async (...numbers: readonly number[]) => {
    for (const [place, number] of numbers.entries()) {
      const path = '/api/v1/groups/telemetry/failover';
      await site.ts(place + 1, 'request', 'POST', path, '--data', JSON.stringify({ number }));
    }
  };
  const requests = () => arrived.flatMap(({ message: { event, data } }) => (event === 'request' ? [data['args']] : []));
  const waitForRequests = (count: number) =>
    waitFor(`${count} requests in RabbitMQ`, async () => {
      await broker.ask(async (channel) => {
        for (let got = await channel.get('all'); got !== false; got = await channel.get('all')) {
          channel.ack(got);
          arrived.push({ key: got.fields.routingKey, message: JSON.parse(got.content.toString()) as EventMessage });
        }
      });
      return requests().length >= count;
    });

  it('are complete and in order after it was stopped in the middle', async () => {
    await ask(1, 2, 3);
    await waitForRequests(3);
    await broker.stop();
    await ask(4, 5, 6);
    await site.ts(2, 'failover');
    await waitFor(
      'a problem in ts show notifications',
      async () => (await site.ts(3, 'show', 'notifications')).code === 1,
    );
    await broker.restart();
    await ask(7, 8, 9);
    await waitForRequests(10);

    const numbered = (...numbers: readonly number[]) => numbers.map((number) => JSON.stringify({ number }));
    expect(requests()).to.deep.equal([
      ...numbered(1, 2, 3, 4, 5, 6),
      '{"accept_loss_bytes":0,"yes":false}',
      ...numbered(7, 8, 9),
    ]);
    const changes = arrived.filter(({ message }) => message.event === 'master-changed');
    expect(changes.map(({ key }) => key)).to.deep.equal(['telemetry.master-changed']);
    expect(changes[0]?.message.details).to.have.length.above(0);
  });
});
