import { writeFileSync } from 'node:fs';
import { expect } from 'chai';
import { parse } from 'yaml';
import { readHostConfig } from '../../../../src/cli/client/host-config.js';
import { ConfigText } from '../../../../src/cli/commands/setup/config-text.js';
import { readHostFile } from '../../../../src/config/read.js';
import { useTempDirectory } from '../../../kit/temp-directory.js';

const WHOLE = `monitor:
  address: 127.0.0.5 # mine
  peers: [127.0.0.5, 127.0.0.6]
groups:
  - name: main
    engine: redis
    servers: [127.0.0.5, 127.0.0.6]
    down_after: 3s
    labels: { ok: fine }
    backup: { keep: 9, directory: /srv }
`;

describe('the members file', () => {
  const at = useTempDirectory();
  const read = () => readHostFile(at('quorate.yaml'), { hostName: 'db5' });

  function split(edit = (own: string) => own): string {
    const text = new ConfigText(WHOLE);
    writeFileSync(at('members.yaml'), text.extractMembers('members.yaml'));
    writeFileSync(at('quorate.yaml'), edit(text.toString()));
    return text.toString();
  }

  it('takes every shared setting out of quorate.yaml', () => {
    expect(parse(split())).to.deep.equal({
      monitor: { address: '127.0.0.5', members_file: 'members.yaml' },
      groups: [{ name: 'main', engine: 'redis', backup: { directory: '/srv' } }],
    });
  });

  it('supplies them again to the monitor, to ts and to an invitation', async () => {
    split();
    expect(read().config.groups[0]).to.deep.include({
      downAfterMs: 3000,
      servers: ['127.0.0.5:6379', '127.0.0.6:6379'],
    });
    expect((await readHostConfig(at('quorate.yaml')))?.monitors).to.have.length(2);
    const joined = ConfigText.of(read()).toString();
    expect(parse(joined)).to.deep.equal(parse(WHOLE));
    expect(joined).to.include('# mine');
  });

  it('adds no group that quorate.yaml does not list', () => {
    split((own) => own.replace(/groups:.*/s, 'groups: []\n'));
    expect(read().config.groups).to.deep.equal([]);
  });

  it('is named if it is missing', () => {
    split((own) => own.replace('members.yaml', 'lost.yaml'));
    expect(read).to.throw(/quorate\.yaml:\d+:\d+ +monitor\.members_file: cannot be read/);
  });
});
