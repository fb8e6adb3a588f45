import { expect } from 'chai';
import { mergeFile, NO_ORIGINS } from '../../../../src/config/cluster/applied-files.js';
import { sharedPartOf } from '../../../../src/config/file/document.js';
import { nextRevision, revisionOfFile, type Revision } from '../../../../src/config/cluster/revision.js';
import { hostFindings } from '../../../../src/monitor/cluster/host-findings.js';
import { HOSTS, sampleHostFile, TELEMETRY } from '../../../kit/monitor/sample-host-file.js';

const WEB = { name: 'web', engine: 'http', servers: ['10.0.0.20'] };
const FASTER = { ...TELEMETRY, down_after: '3s' };

/** The first list of groups has founded the cluster from a file of the same name, and commands have set the others. */
function findingsOf(listed: readonly object[], [first, ...later]: readonly (readonly object[])[]): readonly string[] {
  const file = sampleHostFile(listed);
  const founding = { name: 'q.yaml', document: sharedPartOf({ groups: first }), isPruning: false };
  const revision = [
    mergeFile({ groups: [] }, NO_ORIGINS, founding),
    ...later.map((groups) => ({ document: sharedPartOf({ groups }) })),
  ].reduce<Revision>((base, next) => nextRevision(base, next, { at: '', by: 'root', reason: '' }), revisionOfFile({}));
  return hostFindings({
    file: { started: file, loaded: file, onDisk: file },
    revision,
    members: { hosts: HOSTS, servers: new Map() },
    awaitingRestart: [],
    unusable: new Map(),
    unusableReceivers: new Map(),
    unallowed: [],
    unresolved: [],
  }).map(({ kind, text }) => `${kind}: ${text}`);
}

describe("the findings about a host's file", () => {
  it('are empty after commands have changed a setting, added a group or removed one', () => {
    expect(findingsOf([TELEMETRY], [[TELEMETRY], [FASTER], [FASTER, WEB]])).to.deep.equal([]);
    expect(findingsOf([FASTER, WEB], [[FASTER, WEB], [TELEMETRY]])).to.deep.equal([]);
  });

  it("are empty for a file that is not the founder's, as long as applying it would change nothing", () => {
    expect(
      findingsOf(
        [FASTER],
        [
          [FASTER, WEB],
          [{ ...TELEMETRY, down_after: '8s' }, WEB],
        ],
      ),
    ).to.deep.equal([]);
  });

  it('suggest a command that applies an edit', () => {
    expect(findingsOf([FASTER], [[TELEMETRY], [TELEMETRY, WEB]])).to.deep.equal([
      'file-differs: /q.yaml differs from the cluster configuration in groups.telemetry.down_after. To apply the file, run: ts config apply /q.yaml',
    ]);
  });
});
