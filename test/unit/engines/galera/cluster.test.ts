import { expect } from 'chai';
import { serverId } from '../../../../sentinel/index.js';
import { findingsOf } from '../../../../src/engines/galera/findings.js';
import { galeraSettings } from '../../../../src/engines/galera/keys.js';
import { reportOf } from '../../../../src/engines/galera/report.js';
import { isLeftBehind, type Member, type MemberState, type Running } from '../../../../src/engines/galera/state.js';
import type { NodeStatus, NodeVariables } from '../../../../src/engines/galera/status.js';

const UUID = '5f2c91d0-0000-11f1-8000-000000000001';
const GARBD: Member = { server: serverId('garbd:4567'), isArbitrator: true, state: { kind: 'listening' } };

function running(status: Partial<NodeStatus> = {}, variables: Partial<NodeVariables> = {}): Running {
  return {
    kind: 'running',
    status: {
      Threads_connected: 3,
      wsrep_cluster_status: 'Primary',
      wsrep_cluster_size: 3,
      wsrep_cluster_conf_id: '3',
      wsrep_incoming_addresses: 'db1:0,,db2:0',
      wsrep_local_state_comment: 'Synced',
      wsrep_local_state_uuid: UUID,
      wsrep_last_committed: 9,
      wsrep_local_recv_queue: 0,
      wsrep_ready: 'ON',
      wsrep_flow_control_paused_ns: 0,
      wsrep_flow_control_sent: 0,
      ...status,
    },
    variables: {
      version: '10.11',
      max_connections: 151,
      read_only: 'OFF',
      wsrep_on: 'ON',
      wsrep_cluster_name: 'accounts',
      wsrep_desync: 'OFF',
      wsrep_reject_queries: 'NONE',
      wsrep_sst_method: 'rsync',
      ...variables,
    },
    flowControl: { pausedShare: 0, isCause: false, isStalled: false },
    sinceMs: 0,
    seenAtMs: 10_000,
  };
}

const stopped = (seqno: number, wasLast = false, uuid = UUID): MemberState => ({
  kind: 'stopped',
  position: { uuid, seqno, wasLast },
});
const nonPrimary = (status: Partial<NodeStatus> = {}) => running({ wsrep_cluster_status: 'non-Primary', ...status });
const nodeOf = (state: MemberState, index = 0): Member => ({
  server: serverId(`db${index + 1}:3306`),
  isArbitrator: false,
  state,
});
const findings = (...states: MemberState[]): string => findingsOf([...states.map(nodeOf), GARBD]).join('\n');

describe('the Galera node to bootstrap', () => {
  it('has the latest transaction, and among equals was the last to leave', () => {
    expect(findings(stopped(9), stopped(10))).to.match(/from db2:3306.*stop garbd:4567.*set safe_to_bootstrap/);
    expect(findings(stopped(9), stopped(9, true))).to.match(/from db2:3306.*on that node, run galera_new_cluster/);
  });

  it('is not restarted if it runs, and is not displaced by a running node that is behind', () => {
    expect(findings(stopped(8), nonPrimary())).to.match(/from db2:3306.*pc\.bootstrap/);
    expect(findings(stopped(10), nonPrimary())).to.match(/from db1:3306.*first stop db2:3306/);
  });

  const gaps: Record<string, MemberState> = {
    'cannot be queried': { kind: 'unknown', failure: { kind: 'silent' } },
    'is waiting for other members': { kind: 'listening' },
    'no monitor reports': { kind: 'stopped', position: null },
    'has not recorded': { kind: 'stopped', position: 'unrecorded' },
    'has no valid position': { kind: 'stopped', position: 'invalid' },
    'is still applying': nonPrimary({ wsrep_local_recv_queue: 5 }),
    'has left the cluster': running({ wsrep_cluster_status: 'Disconnected' }),
    'different cluster UUIDs': stopped(3, false, UUID.replace('5', '6')),
    'has run alone': stopped(3, true),
  };
  for (const [reason, state] of Object.entries(gaps)) {
    it(`is not named despite safe_to_bootstrap: ${reason}`, () => {
      expect(findings(stopped(10, true), state))
        .to.include(reason)
        .and.not.include('Bootstrap from');
    });
  }

  it('is not named while a primary component exists', () => {
    expect(findings(stopped(10, true), running())).not.to.match(/bootstrap/i);
  });
});

describe('a Galera member', () => {
  const concernsOf = (member: Member, ...others: Member[]) => {
    const settings = { ...galeraSettings({ galera: undefined }), max_latency: 20 };
    const report = reportOf(member, { members: [member, ...others], size: 3, settings });
    return report.kind === 'answered' ? report.concerns : undefined;
  };

  it('is not in a split brain merely because it has seen a new component first', () => {
    const ahead = running({ wsrep_cluster_conf_id: '4' });
    expect(findings(running(), { ...ahead, sinceMs: 9000 })).to.equal('');
    expect(findings(running(), ahead)).to.include('several primary components');
  });

  it('accepts writes as a donor only with a method that does not block it', () => {
    const donor = (wsrep_sst_method: string) =>
      concernsOf(nodeOf(running({ wsrep_local_state_comment: 'Donor/Desynced' }, { wsrep_sst_method })))?.[0];
    expect(donor('rsync')).to.include({ word: 'donor', stopsWrites: true });
    expect(donor('mariabackup')).to.have.keys('word', 'text');
  });

  it('needs a restart only if it has left a cluster that it can rejoin', () => {
    const left = nodeOf(running({ wsrep_cluster_status: 'Disconnected' }));
    expect(isLeftBehind(left, [nodeOf(running())])).to.equal(true);
    expect(isLeftBehind(left, [nodeOf(nonPrimary())])).to.equal(false);
    for (const state of [nonPrimary(), { kind: 'listening' } as const])
      expect(isLeftBehind(nodeOf(state), [nodeOf(running())])).to.equal(false);
  });

  it('counts as an arbitrator only if a primary component contains one', () => {
    expect(concernsOf(GARBD, nodeOf(running()))).to.deep.equal([]);
    for (const state of [nonPrimary(), running({ wsrep_incoming_addresses: 'db1:0,db2:0' })])
      expect(concernsOf(GARBD, nodeOf(state))?.[0]?.word).to.equal('unconfirmed');
  });

  it('is reported when even its fastest commit exceeds max_latency', () => {
    const concerns = (wsrep_evs_repl_latency: string) => concernsOf(nodeOf(running({ wsrep_evs_repl_latency })));
    expect(concerns('0.001/0.03/0.5/0.1/20')).to.deep.equal([]);
    expect(concerns('0.025/0.03/0.5/0.1/20')?.[0]?.text).to.include('more than 20 ms');
  });
});
