// A program for `ts run`: node worker.mjs FILE HOST [PORT]. While it leads, it appends `HOST TOKEN PID MS` to the file.
// It supports every role notification method of `ts run`, and does not check its lease.
import { appendFileSync, readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';

const [file, host, port] = process.argv.slice(2);
let token = Number(process.env.QUORATE_TOKEN);
const work = () => token > 0 && appendFileSync(file, `${host} ${token} ${process.pid} ${Date.now()}\n`);
work();
setInterval(work, 5);
process.on('SIGUSR2', () => (token = Number(readFileSync(process.env.QUORATE_ROLE_FILE, 'utf8').split(' ')[1])));
if (port !== undefined) {
  createServer(async (request, response) => {
    if (request.method === 'POST') token = (await json(request)).token ?? 0;
    response.end(`${host} ${process.pid}`);
  }).listen(Number(port), host);
}
