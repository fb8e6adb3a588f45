import { expect } from 'chai';
import { useTestServer } from './test-server.js';

describe('AUTH with read-only users', () => {
  const bed = useTestServer();

  for (const [password, words, reply] of [
    [null, 'app any', /^\+OK/],
    [null, 'any', /^\+OK/],
    [null, 'other any', /^-WRONGPASS/],
    ['secret', 'app secret', /^\+OK/],
    ['secret', 'any', /^-WRONGPASS/],
  ] as const) {
    it(`answers "${words}" with ${reply.source} if the password is ${password}, and grants nothing`, async () => {
      await bed.restart({ password, readOnlyUsers: ['app', 'default'] });
      const client = await bed.client();
      expect(await client.ask('AUTH', ...words.split(' '))).to.match(reply);
      expect(await client.ask('ACL', 'WHOAMI')).to.match(/^-NO(?:AUTH|PERM)/);
    });
  }
});
