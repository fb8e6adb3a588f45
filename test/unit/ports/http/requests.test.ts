import { expect } from 'chai';
import { serverId } from '../../../../sentinel/index.js';
import { resolveServer } from '../../../../src/api/member-changes.js';
import {
  failoverBody,
  operationBody,
  orderBody,
  parseBody,
  pauseBody,
  type BodySchema,
} from '../../../../src/ports/http/requests.js';

const SERVERS = ['10.0.0.5:6379', '10.0.0.5:6380', '10.0.0.6:6379', '[fd00::5]:6379'].map(serverId);

describe('resolving a server that an operator named', () => {
  it('adds the port of the only server on that host', () => {
    expect(resolveServer('10.0.0.6', SERVERS)).to.equal('10.0.0.6:6379');
    expect(resolveServer('fd00::0005', SERVERS)).to.equal('[fd00::5]:6379');
  });

  it('does not change a full address, known or not', () => {
    expect(resolveServer('10.0.0.5:6380', SERVERS)).to.equal('10.0.0.5:6380');
    expect(resolveServer('10.0.0.9:6379', SERVERS)).to.equal('10.0.0.9:6379');
  });

  it('asks for the port if the host has several servers', () => {
    expect(() => resolveServer('10.0.0.5', SERVERS)).to.throw(
      '10.0.0.5 has several servers: 10.0.0.5:6379, 10.0.0.5:6380',
    );
  });

  it('refuses an unknown host and names the servers', () => {
    expect(() => resolveServer('10.0.0.9', SERVERS))
      .to.throw('10.0.0.9 is not a server of this group')
      .with.property('hint')
      .that.includes('10.0.0.6:6379');
  });

  it('refuses an invalid host name', () => {
    expect(() => resolveServer('-ts02', SERVERS))
      .to.throw()
      .with.property('code', 'E_HOST_NAME');
  });
});

describe('parseBody', () => {
  const INVALID: readonly (readonly [BodySchema<unknown>, unknown, string])[] = [
    [operationBody, undefined, 'the body must be a JSON object'],
    [operationBody, [], 'the body must be a JSON object'],
    [operationBody, { kind: 'drain', owner: 'a\nb' }, '"owner" must be one line of at most 128 characters'],
    [operationBody, { kind: 'drain', force: 'yes' }, '"force" must be true or false'],
    [operationBody, { kind: 'switchover', at: 'soon' }, '"at" must be a time'],
    [orderBody, { ordre: [] }, 'unknown field "ordre"'],
    [orderBody, { order: [] }, '"order" must be a list of 1 to'],
    [orderBody, { order: [5] }, '"order" must be a list of 1 to'],
    [failoverBody, { accept_loss_bytes: 2 ** 60 }, '"accept_loss_bytes" must be a whole number'],
    [pauseBody, { reason: 'disks' }, '"for" must be a duration'],
    [pauseBody, { for: '30m', reason: ' ' }, '"reason" must be one line'],
  ];
  for (const [schema, body, message] of INVALID) {
    it(`rejects ${JSON.stringify(body)}: ${message}`, () => {
      expect(() => parseBody(schema, body)).to.throw(message);
    });
  }

  it('fills in defaults', () => {
    expect(parseBody(operationBody, { kind: 'drain' })).to.deep.equal({ kind: 'drain', yes: false, dry_run: false });
  });
});
