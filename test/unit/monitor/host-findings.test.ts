import { expect } from 'chai';
import { sharedPartOf } from '../../../src/config/cluster/document.js';
import { nextRevision, revisionOfFile } from '../../../src/config/cluster/revision.js';
import { hostFindings } from '../../../src/monitor/host-findings.js';
import { HOSTS, sampleHostFile, TELEMETRY } from '../../kit/monitor/sample-host-file.js';

const WEB = { name: 'web', engine: 'http', servers: ['10.0.0.20'] };
const FASTER = { ...TELEMETRY, down_after: '3s' };

/** `revisions`: the groups of each revision, oldest first. */
function findingsOf(listed: readonly object[], revisions: readonly (readonly object[])[]): readonly string[] {
  const file = sampleHostFile(listed);
  const revision = revisions.reduce(
    (base, groups) => nextRevision(base, sharedPartOf({ groups }), { at: '', by: 'root', reason: '' }),
    revisionOfFile({ groups: revisions[0] }),
  );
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
  const omitted = 'file-outdated: /q.yaml does not list web, which the cluster supervises. See: ts config show';

  it('are empty if the file is in force', () => {
    expect(findingsOf([FASTER], [[TELEMETRY], [FASTER]])).to.deep.equal([]);
  });

  it('are only a notice if the file omits a group, even if it matches no revision', () => {
    expect(findingsOf([FASTER], [[TELEMETRY], [TELEMETRY, WEB], [FASTER, WEB]])).to.deep.equal([omitted]);
  });

  it('suggest a command that applies an edit, and keeps the omitted group', () => {
    expect(findingsOf([FASTER], [[TELEMETRY], [TELEMETRY, WEB]])).to.deep.equal([
      omitted,
      'file-differs: /q.yaml differs from the cluster configuration in groups.telemetry.down_after. To apply the file, run: ts config apply /q.yaml',
    ]);
  });

  it('name the revision of a file that still lists a removed group', () => {
    expect(findingsOf([TELEMETRY, WEB], [[TELEMETRY, WEB], [TELEMETRY]]).join()).to.match(
      /^file-outdated: \/q\.yaml has the settings of revision 1, /,
    );
  });
});
