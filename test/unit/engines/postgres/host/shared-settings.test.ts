import { expect } from 'chai';
import { hbaRule, parameterMapping } from '../../../../../src/engines/postgres/host/shared-settings.js';

describe('the shared settings of PostgreSQL', () => {
  it('get the names and values that ALTER SYSTEM takes', () => {
    expect(parameterMapping.read({ TimeZone: 'UTC', jit: false, auto_explain: { log_min_duration: 5 } })).to.deep.equal(
      {
        value: { timezone: 'UTC', jit: 'false', 'auto_explain.log_min_duration': '5' },
      },
    );
  });

  for (const given of [
    { Archive_Command: 'sh' },
    { shared_preload_libraries: 'x' },
    { hba_file: '/x' },
    { hot_standby: false },
    { pre_auth_delay: 60 },
    { wal_level: 'minimal' },
    { max_wal_senders: 2 },
    { work_mem: '1\nport=1' },
    { 'a = 1; drop': 1 },
    { work_mem: [1] },
    { jit: 1, JIT: 0 },
  ])
    it(`exclude ${JSON.stringify(given)}`, () => void expect(parameterMapping.read(given)).to.have.property('problem'));

  it('include rules that need credentials', () => {
    expect(hbaRule.read('hostssl  a,b\t+staff fd00::/8 cert')).to.deep.equal({
      value: 'hostssl a,b +staff fd00::/8 cert',
    });
  });

  for (const rule of [
    'host all all all trust',
    'local all all md5',
    'host @file all all md5',
    'host all all 10.0.0.0/33 md5',
    'host all all all cert',
    'host all all all md5\nhost all all all trust',
  ])
    it(`exclude the rule ${JSON.stringify(rule)}`, () => void expect(hbaRule.read(rule)).to.have.property('problem'));
});
