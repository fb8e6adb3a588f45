import { expect } from 'chai';
import type { CheckDocument } from '../../../../../src/api/check.js';
import { evaluateCluster } from '../../../../../src/cli/commands/cluster/evaluate-cluster.js';
import { AppError } from '../../../../../src/platform/errors.js';
import { sampleCheck } from '../../../../kit/monitor/sample-diagnosis.js';

type Change = Partial<CheckDocument> | AppError;
const [A, B, C] = ['10.0.0.5', '10.0.0.6', '10.0.0.7'] as const;
const SILENT = new AppError('E_UNREACHABLE', 'no response within 2s');

/** Checks a healthy cluster with these changes. Returns one line per result; `pass` only if requested. */
function evaluate(changes: Readonly<Record<string, Change>>, { isWhole = false } = {}): readonly string[] {
  const responses = [A, B, C].map((monitor) => {
    const change = changes[monitor] ?? {};
    const timed = { sentAtMs: 0, receivedAtMs: 0 };
    const response =
      change instanceof AppError ? change : { document: { ...sampleCheck(monitor), ...change }, ...timed };
    return { monitor, response };
  });
  return evaluateCluster(responses)
    .filter(({ result }) => isWhole || result !== 'pass')
    .map(({ result, hosts, text }) => `${result} ${hosts.join(' ')}: ${text}`);
}

/** Removes the link between these hosts. */
function unlinked(host: string, other: string, problem: string): Partial<CheckDocument> {
  const links = sampleCheck(host).links.map((link) =>
    link.monitor.startsWith(other) ? { ...link, connected_seconds: null, problem } : link,
  );
  return { links };
}

const at = (time: string) => ({ received_at: `2027-01-15T${time}Z`, responded_at: `2027-01-15T${time}Z` });

describe('the cluster check', () => {
  it('passes when every monitor finds nothing wrong and all agree', () => {
    expect(evaluate({}, { isWhole: true })).to.deep.equal([
      `pass ${A} ${B} ${C}: linked with all other monitors`,
      `pass ${A} ${B} ${C}: reaches every server`,
      `pass ${A} ${B} ${C}: secrets match`,
      `pass ${A} ${B} ${C}: Quorate 0.1.0`,
      `pass ${A} ${B} ${C}: group settings match`,
      `pass ${A} ${B} ${C}: clocks are synchronized`,
      `pass ${A} ${B} ${C}: network and disks are fast enough for the configured times`,
      `pass ${A} ${B} ${C}: configuration, privileges and server are valid`,
    ]);
  });

  it('never passes a host that did not respond', () => {
    const results = evaluate({ [C]: SILENT }, { isWhole: true });
    expect(results[0]).to.equal(`unverified ${C}: not checked: no response within 2s`);
    expect(results.slice(1).join()).to.not.include(C);
    expect(evaluate({ [A]: SILENT, [B]: SILENT, [C]: SILENT }, { isWhole: true })).to.have.length(1);
  });

  it('reports a missing link once, with the reason given by the monitor that dials it', () => {
    const caller = unlinked(A, C, 'the secrets differ');
    const called = unlinked(C, A, 'has not connected yet');
    const secret = `unverified ${A} ${B} ${C}: secrets cannot be compared without a link`;
    expect(evaluate({ [A]: caller, [C]: called })).to.deep.equal([
      `fail ${A}: no link to the monitor ${C}:26379: the secrets differ`,
      secret,
    ]);
    expect(evaluate({ [A]: SILENT, [C]: called })[0]).to.equal(
      `fail ${C}: no link to the monitor ${A}:26379: has not connected yet`,
    );
  });

  it('merges a finding that several hosts share', () => {
    const servers = [{ server: `${C}:6379`, problem: 'does not answer', hint: null }];
    expect(evaluate({ [A]: { servers }, [B]: { servers } })).to.deep.equal([
      `fail ${A} ${B}: cannot reach the server ${C}:6379: does not answer`,
    ]);
  });

  it('warns of different versions and settings', () => {
    expect(evaluate({ [B]: { version: '0.2.0', settings: { down_after: 8, lease: 5 } } })).to.deep.equal([
      `warn ${A} ${B} ${C}: different versions of Quorate: 0.1.0 on ${A}, ${C}; 0.2.0 on ${B}`,
      `warn ${A} ${B} ${C}: down_after differs: 5 on ${A}, ${C}; 8 on ${B}`,
    ]);
  });

  it('warns of different servers, but not of a different order', () => {
    const listing = (...servers: string[]) => ({ settings: { servers } });
    expect(evaluate({ [A]: listing(A, B), [B]: listing(B, A), [C]: listing(A, B) })).to.deep.equal([]);
    expect(evaluate({ [A]: listing(A, B), [B]: listing(B, A), [C]: listing(A) })).to.deep.equal([
      `warn ${A} ${B} ${C}: servers differs: ["${A}","${B}"] on ${A}, ${B}; ["${A}"] on ${C}`,
    ]);
  });

  it('compares settings within each group, and reports what concerns a host once', () => {
    const check = (monitor: string, group: string, lease: number) => ({
      monitor,
      response: { document: { ...sampleCheck(monitor), group, settings: { lease } }, sentAtMs: 0, receivedAtMs: 0 },
    });
    const telemetry = [A, B, C].map((host) => check(host, 'telemetry', 5));
    const results = evaluateCluster([...telemetry, check(A, 'billing', 7), check(B, 'billing', 8)]);
    expect(results.map(({ result, hosts, text }) => `${result} ${hosts.join(' ')}: ${text}`)).to.deep.equal([
      `warn ${A} ${B}: billing: lease differs: 7 on ${A}; 8 on ${B}`,
      ...evaluate({}, { isWhole: true }).filter((line) => !line.includes('settings')),
    ]);
  });

  it('warns of clock skew', () => {
    const clocks = { [A]: at('08:00:01.000'), [B]: at('08:00:00.000'), [C]: at('08:00:03.200') };
    expect(evaluate(clocks)).to.deep.equal([`warn ${B} ${C}: the clock of ${C} is 3.2 s ahead of that of ${B}`]);
  });

  it('passes on the errors and warnings of a host, and reports a host that was not checked', () => {
    const finding = (text: string, is_blocking: boolean) => ({ text, hint: '', is_blocking });
    const findings = [finding('no such interface', true), finding('is slow', false)];
    expect(evaluate({ [A]: { findings }, [B]: { findings: null } })).to.deep.equal([
      `fail ${A}: no such interface`,
      `unverified ${B}: the server and privilege checks timed out`,
      `warn ${A}: is slow`,
    ]);
  });
});
