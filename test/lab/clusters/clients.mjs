// One client for each kind of server. They write numbers until SIGTERM, and then print what they saw as JSON.
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from 'amqplib';
import { Redis } from 'ioredis';
import { MongoClient } from 'mongodb';
import pg from 'pg';

const { hosts, database, login } = JSON.parse(process.argv[2]);
const ignore = () => undefined;
let turn = 0;

/** Each opens a connection, and returns how to write a number and how to read all of them. */
const KINDS = {
  redis: async () => {
    const sentinels = hosts.map((host) => ({ host }));
    const redis = new Redis({ sentinels, name: 'telemetry', password: login.password, retryStrategy: () => 20 }).on('error', ignore);
    return { write: (n) => redis.sadd('numbers', n), read: () => redis.smembers('numbers') };
  },
  postgres: async () => {
    const client = new pg.Client({ ...database, connectionTimeoutMillis: 300, query_timeout: 1000 }).on('error', ignore);
    await client.connect();
    return {
      write: (n) => client.query("insert into public.writes values ('drain', $1)", [n]),
      read: async () => (await client.query('select value from public.writes')).rows.map(({ value }) => value),
    };
  },
  rabbitmq: async () => {
    const connection = await connect({ hostname: hosts[turn++ % hosts.length], username: login.user, password: login.password });
    const channel = (await connection.on('error', ignore).createConfirmChannel()).on('error', ignore);
    const read = async () => {
      const numbers = [];
      for (let message; (message = await channel.get('orders', { noAck: true })); ) numbers.push(String(message.content));
      return numbers;
    };
    return { write: (n) => (channel.sendToQueue('orders', Buffer.from(String(n)), { persistent: true }), channel.waitForConfirms()), read };
  },
  mongodb: async () => {
    const numbers = new MongoClient(`mongodb://${hosts.join(',')}/?replicaSet=rs0&w=majority`).db('app').collection('numbers');
    return { write: (n) => numbers.insertOne({ n }), read: () => numbers.distinct('n') };
  },
};

const end = new AbortController();
process.on('SIGTERM', () => end.abort());

async function use([kind, open]) {
  const [acknowledged, seen] = [[], { errors: 0 }];
  let line = await open();
  for (let n = 0; !end.signal.aborted; n += 1, await sleep(20)) {
    try {
      await (line ??= await open()).write(n);
      if (acknowledged.length === 0) process.stdout.write(`${kind} writes\n`);
      acknowledged.push(n);
    } catch {
      seen.errors += 1;
      line = null;
    }
  }
  const found = new Set((await (line ?? (await open())).read()).map(Number));
  return [kind, { acknowledged: acknowledged.length, ...seen, lost: acknowledged.filter((n) => !found.has(n)).length }];
}

const seen = await Promise.all(Object.entries(KINDS).map(use));
process.stdout.write(`${JSON.stringify(Object.fromEntries(seen))}\n`, () => process.exit());
