import { writeFileSync } from 'node:fs';
import { expect } from 'chai';
import { readDrift } from '../../../../src/config/cluster/drift.js';
import { readConfig } from '../../../../src/config/read.js';
import { formatState } from '../../../../src/store/state-format.js';
import { useTempDirectory } from '../../../kit/temp-directory.js';
import { groupStateOf, M, recordOf, S } from '../../../kit/worlds/lab.js';

const FILE = `monitor:
  address: 10.0.0.5
  data_dir: .
  peers:
    - 10.0.0.6
    - 10.0.0.7
  without_secret: anybody-may-command
groups:
  - name: telemetry
    engine: redis
    servers:
      - 10.0.0.5
      - 10.0.0.7
`;

describe('a configuration compared with the group state', () => {
  const at = useTempDirectory();

  it('causes no warning if it names the same members', () => {
    expect(drift([5, 6, 7], [5, 7])).to.deep.equal([]);
  });

  it('causes a warning for each line that differs, with the correction', () => {
    const file = at('quorate.yaml');
    expect(drift([5, 6, 8], [5, 6])).to.deep.equal([
      `${file}:5:5  monitor.peers: is missing 10.0.0.8:26379, which votes in group telemetry (found a list); add the missing ones here, or remove them with ts remove host`,
      `${file}:5:5  monitor.peers: 10.0.0.7:26379 is not a voter in any group (found a list); remove it here, or add it with ts add host`,
      `${file}:12:7  groups[0].servers: is missing 10.0.0.6:6379 from group telemetry (found a list); add the missing ones here, or remove them with ts remove host`,
      `${file}:13:9  groups[0].servers[1]: 10.0.0.7:6379 is not in group telemetry (found "10.0.0.7"); remove the line, or add the server with ts add host`,
    ]);
  });

  it('reports that a removed host does not vote', () => {
    expect(drift([6, 7], [7])[0]).to.match(/quorate\.yaml:2:12 {2}monitor\.address: is not a voter in group telemetry/);
  });

  it('is refused if its port differs from the port of this monitor in the group state', () => {
    const voters = [5, 6, 7];
    const own = FILE.replace('data_dir: .', 'data_dir: .\n  resp_port: 26380');
    expect(() => drift(voters, [5, 7], own))
      .to.throw('votes in group telemetry as 10.0.0.5:26379, not as 10.0.0.5:26380')
      .with.property('code', 'E_CONFIG');
  });

  it('causes no warning without a state file, or with one that cannot be read', () => {
    const config = readFile();
    expect(readDrift(config, at('quorate.yaml'))).to.deep.equal([]);
    writeFileSync(config.stateFile, '{');
    expect(readDrift(config, at('quorate.yaml'))).to.deep.equal([]);
  });

  function readFile(text = FILE) {
    const file = at('quorate.yaml');
    writeFileSync(file, text.replace('data_dir: .', `data_dir: ${at()}`));
    return readConfig(file, { hostName: 'ts01' });
  }

  function drift(voters: readonly number[], order: readonly number[], text = FILE): readonly string[] {
    const config = readFile(text);
    const groupState = groupStateOf({ master: S(order[0]!), order: order.map(S), voters: voters.map(M) });
    const records = new Map([['telemetry', recordOf({ groupState })]]);
    writeFileSync(config.stateFile, formatState({ runId: 'a'.repeat(40), sequence: 0, records }));
    return readDrift(config, at('quorate.yaml'));
  }
});
