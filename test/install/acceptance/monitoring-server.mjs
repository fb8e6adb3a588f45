// A monitoring server for `ts run --url`. Every member serves its page; only the leader pushes a sample in each polling
// cycle. With the role `store` it is the database that receives them, and rejects those with an old fencing token.
import { appendFileSync, existsSync } from 'node:fs';
import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';

const { NAME, ROLE, PORT, QUORATE_TOKEN } = process.env;
let token = Number(QUORATE_TOKEN ?? 0);
let pushing = null;

function cycle() {
  if (ROLE !== 'primary' || token === 0 || pushing !== null) return;
  const request = { method: 'POST', body: JSON.stringify({ name: NAME, token }), signal: AbortSignal.timeout(1000) };
  const sent = fetch('http://10.0.0.7:4242/', request).then((response) => response.text());
  pushing = sent.catch(() => null).then(() => (pushing = null));
}

async function receive(message) {
  if (ROLE === 'store') {
    appendFileSync('/root/samples', `${message.name} ${message.token} ${message.token < token ? 'stale' : 'stored'}\n`);
    token = Math.max(token, message.token);
  } else {
    token = message.token ?? 0;
    await pushing;
  }
}

setInterval(cycle, 300);
createServer(async (request, response) => {
  if (request.method === 'POST') await json(request).then(receive, () => null);
  response.statusCode = request.url === '/ready' && existsSync('/etc/monitoring/starting') ? 503 : 200;
  response.end(NAME);
}).listen(Number(PORT));
