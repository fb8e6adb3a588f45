// A program that requests its own lease: node member.mjs SOCKET DIRECTORY. For each name that its parent sends, it
// creates that file if it leads, and answers whether it leads. The empty name creates nothing.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Member } from 'quorate-client';

const [socket, directory] = process.argv.slice(2);
const member = new Member({ socket });
process.on('disconnect', () => process.exit());
process.on('message', (name) => {
  const leads = member.token !== null;
  if (leads && name !== '') writeFileSync(join(directory, name), '');
  process.send(leads);
});
