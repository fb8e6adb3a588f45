import { expect } from 'chai';
import { withListedMembers } from '../../../src/config/cluster/listed-members.js';
import { loadText } from './load-text.js';

const textOf = (peers: string, servers: string): string =>
  `monitor: { address: 127.0.0.1, peers: [${peers}] }\ngroups: [{ name: main, servers: [${servers}] }]\n`;

describe('withListedMembers', () => {
  const config = loadText(textOf('127.0.0.1, 127.0.0.2', '127.0.0.1, 127.0.0.2'));

  it('adds and drops members, with their default ports', () => {
    const [group] = withListedMembers(config, textOf('127.0.0.1, db3', '127.0.0.1, db3:6380')).groups;
    expect([group?.voters, group?.servers]).to.deep.equal([
      ['127.0.0.1:26379', 'db3:26379'],
      ['127.0.0.1:6379', 'db3:6380'],
    ]);
  });

  it('keeps the members while the file is empty, malformed or without the group', () => {
    for (const text of ['', 'monitor: { peers: [', textOf('db3', 'db3').replace('main', 'other')])
      expect(withListedMembers(config, text).groups).to.deep.equal(config.groups);
  });
});
