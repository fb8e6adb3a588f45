import * as z from 'zod/mini';
import { eventNames } from '../../texts/events.js';
import { optional, optionalList, required, requiredList, withDefault } from '../../platform/values/key.js';
import { mailAddress } from '../../platform/values/keepalived-words.js';
import type { Kind } from '../../platform/values/reading.js';
import { url, plainName, text } from '../../platform/values/word.js';

const path = text('a path');

const names = [...eventNames(), 'request'];

const eventName: Kind<string> = {
  form: 'the name of an event',
  read: (input) => {
    const value = names.find((name) => name === input);
    if (value !== undefined) return { value };
    const [renamed] = eventNames(({ formerName }) => formerName !== undefined && formerName === input);
    return {
      problem: 'is not an event',
      hint: renamed === undefined ? 'see docs/reference/events.md' : `it was renamed to ${renamed}`,
    };
  },
};

const events = optionalList(
  eventName,
  'Only these events. Without a list: all except the single steps of elections and promotions.',
);

/** Where events are sent. */
export const notifications = z.strictObject({
  amqp: z.optional(
    z.strictObject({
      url: required(url('amqp', 'amqps'), 'The broker, as in `amqp://user@10.0.0.30/vhost`.'),
      password_file: optional(path, 'none', 'File with the password of that user.'),
      exchange: withDefault(plainName, 'quorate', 'Durable topic exchange. The routing key is `GROUP.EVENT`.'),
      events,
    }),
  ),
  webhook: z.optional(
    z.strictObject({
      url: required(url('http', 'https'), 'Gets each event in a POST request.'),
      secret_file: optional(path, 'none: no signature', 'File with a secret that signs the requests.'),
      events,
    }),
  ),
  mail: z.optional(
    z.strictObject({
      url: required(
        url('smtp', 'smtps'),
        'The mail server, as in `smtp://10.0.0.25` or `smtps://user@mail.example.org`.',
      ),
      password_file: optional(path, 'none', 'File with the password of that user.'),
      from: required(mailAddress, 'The sender.'),
      to: requiredList(mailAddress, 'Who gets the mail.'),
      events,
    }),
  ),
  program: z.optional(
    z.strictObject({
      command: requiredList(
        text('an argument'),
        'Program and arguments. Every monitor runs it for each event, and adds arguments that describe the event.',
      ),
      events,
    }),
  ),
  syslog: z.optional(
    z.strictObject({
      url: required(url('udp'), 'A syslog server, as in `udp://10.0.0.26`; default port 514.'),
      events,
    }),
  ),
});
