import { chmodSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { expect } from 'chai';
import { readConfig } from '../../../src/config/read.js';
import { AppError } from '../../../src/platform/errors.js';
import { useTempDirectory } from '../../kit/temp-directory.js';
import { problemsIn } from './load-text.js';

const BASE = `monitor:
  address: 10.0.0.5
  peers: [10.0.0.6, 10.0.0.7]
  secret_file: secret
groups:
  - {name: t, engine: redis, servers: [10.0.0.5, 10.0.0.6], auth: {password_file: pw}, tls: {ca_file: ca.pem}}
`;

describe('readConfig', () => {
  const at = useTempDirectory();
  beforeEach(() => {
    put('quorate.yaml', BASE, 0o600);
    put('secret', '  0123456789abcdef\n', 0o600);
    put('pw', 'pass word\n', 0o600);
    put('ca.pem', '-----BEGIN CERTIFICATE-----\n', 0o644);
  });

  const put = (name: string, text: string, mode: number) => {
    writeFileSync(at(name), text);
    chmodSync(at(name), mode);
  };
  const read = (name = 'quorate.yaml') => readConfig(at(name), { hostName: 'ts01' });

  it("reads a group's password file at each use, and keeps the last password while it is empty or missing", () => {
    const auth = read().groups[0]?.auth;
    put('pw', 'second\n', 0o600);
    expect(auth?.password).to.equal('second');
    put('pw', '\n', 0o600);
    expect(auth?.password).to.equal('second');
    rmSync(at('pw'));
    expect(auth?.password).to.equal('second');
    put('pw', 'third', 0o600);
    expect(auth?.password).to.equal('third');
  });

  it('reads the files named in it, relative to its own directory', () => {
    const config = read();
    expect(config.secrets).to.deep.equal(['0123456789abcdef']);
    expect(config.groups[0]?.auth).to.deep.equal({
      user: null,
      password: 'pass word',
      passwords: ['pass word'],
      file: at('pw'),
    });
    expect(config.groups[0]?.tls).to.deep.equal({
      ca: '-----BEGIN CERTIFICATE-----\n',
      cert: null,
      key: null,
      isVerified: true,
    });
    expect(config.warnings).to.deep.equal([]);
  });

  it('accepts a world-readable configuration if it only refers to a password file', () => {
    chmodSync(at('quorate.yaml'), 0o644);
    expect(read().warnings).to.deep.equal([]);
  });

  it('warns of secrets that other users can read', () => {
    chmodSync(at('secret'), 0o644);
    put('quorate.yaml', BASE.replace('  secret_file', '  password: "p"\n  secret_file'), 0o644);
    const [first, second] = read().warnings;
    expect(first).to.match(/^monitor\.secret_file: secret is world-readable; run: /);
    expect(second).to.match(/quorate\.yaml contains a password and is world-readable; run: /);
  });

  it('reports all files that are unusable together, each with its key', () => {
    put('secret', 'short\n', 0o600);
    put('pw', '\n', 0o600);
    put('ca.pem', 'x', 0o644);
    expect(problemsIn(read).replaceAll(`${at()}/`, '').split('\n')).to.deep.equal([
      'quorate.yaml:4:16  monitor.secret_file: names a file that contains a secret shorter than 16 characters (number 1) (found "secret"); one secret per line, with at least 16 characters, the same on every monitor',
      'quorate.yaml:6:83  groups[0].auth.password_file: names an empty file (found "pw"); the file must contain only the password',
      'quorate.yaml:6:103  groups[0].tls.ca_file: names a file that is not PEM (found "ca.pem"); the file must contain a -----BEGIN block',
    ]);
  });

  it('refuses a configuration file that is missing or a directory', () => {
    mkdirSync(at('sub'));
    expect(() => read('none'))
      .to.throw(AppError, 'ENOENT')
      .with.property('code', 'E_CONFIG_FILE');
    expect(() => read('sub')).to.throw(AppError, /cannot read the configuration .*: .* is a directory$/);
    expect(() => read('../../dev/null')).to.throw(AppError, 'cannot read the configuration');
  });

  it('also reads the operator password from a file', () => {
    put('quorate.yaml', BASE.replace('  secret_file', '  password_file: pw\n  secret_file'), 0o600);
    expect(read()).to.include({ password: 'pass word' });
    put('quorate.yaml', BASE.replace('  secret_file', '  password: p\n  password_file: pw\n  secret_file'), 0o600);
    expect(problemsIn(read)).to.match(
      /monitor\.password_file: cannot be used together with password .*; keep one of them$/,
    );
  });
});
