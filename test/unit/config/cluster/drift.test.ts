import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'chai';
import { epoch, monitorId, serverId, type DurableRecord } from '../../../../sentinel/index.js';
import { readDrift } from '../../../../src/config/cluster/drift.js';
import { readConfig } from '../../../../src/config/read.js';
import { formatState } from '../../../../src/store/state-format.js';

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
  let directory: string;
  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'quorate-drift-'));
  });
  afterEach(() => rmSync(directory, { recursive: true }));

  it('causes no warning if it names the same members', () => {
    expect(drift([5, 6, 7], [5, 7])).to.deep.equal([]);
  });

  it('causes a warning for each line that differs, with the correction', () => {
    const file = join(directory, 'quorate.yaml');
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
    expect(readDrift(config, join(directory, 'quorate.yaml'))).to.deep.equal([]);
    writeFileSync(config.stateFile, '{');
    expect(readDrift(config, join(directory, 'quorate.yaml'))).to.deep.equal([]);
  });

  function readFile(text = FILE) {
    const file = join(directory, 'quorate.yaml');
    writeFileSync(file, text.replace('data_dir: .', `data_dir: ${directory}`));
    return readConfig(file, { hostName: 'ts01' });
  }

  function drift(voters: readonly number[], order: readonly number[], text = FILE): readonly string[] {
    const config = readFile(text);
    const records = new Map([['telemetry', recordOf(voters, order)]]);
    writeFileSync(config.stateFile, formatState({ runId: 'a'.repeat(40), sequence: 0, records }));
    return readDrift(config, join(directory, 'quorate.yaml'));
  }
});

function recordOf(voters: readonly number[], order: readonly number[]): DurableRecord {
  const servers = order.map((n) => serverId(`10.0.0.${n}:6379`));
  const [master = serverId('10.0.0.5:6379')] = servers;
  const groupState = {
    epoch: epoch(1),
    version: 3,
    phase: 'stable',
    master,
    target: null,
    order: servers,
    voters: voters.map((n) => monitorId(`10.0.0.${n}:26379`)),
    former: [],
    next: null,
    pause: null,
    sinceUnixMs: 0,
  } as const;
  const rest = {
    votedFor: null,
    highWaterMark: null,
    longestLeaseMs: 0,
  };
  return { promised: epoch(1), groupState, ...rest };
}
