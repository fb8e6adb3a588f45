import { expect } from 'chai';
import fc from 'fast-check';
import { parse } from '../../../../../packages/keepalived-conf/syntax/parse.js';
import { formatProblem } from '../../../../../packages/keepalived-conf/syntax/problem.js';
import { validate } from '../../../../../packages/keepalived-conf/validate/validate.js';
import { fragments } from '../arbitraries.js';
import { ACCEPTED, block, instanceWith, REFUSED_BLOCKS, WARNED, REFUSED_INSTANCES } from './cases.js';

const problemsOf = (text: string): string[] => validate(parse({ text, file: 'k' })).map(formatProblem);

describe('validate', () => {
  it('finds no errors in files that keepalived accepts', () => {
    for (const text of ACCEPTED)
      expect(
        problemsOf(text).filter((problem) => problem.includes(' error: ')),
        text,
      ).to.deep.equal([]);
  });

  for (const [text, message] of [...REFUSED_INSTANCES, ...REFUSED_BLOCKS, ...WARNED]) {
    it(`reports: ${message}`, () => {
      const problems = problemsOf(text);
      expect(
        problems.some((problem) =>
          message.startsWith('k:') ? problem.startsWith(message) : problem.includes(message),
        ),
        problems.join('\n'),
      ).to.equal(true);
    });
  }

  it('never throws, and lists problems in source order', () => {
    fc.assert(
      fc.property(fragments(), (text) => {
        const lines = validate(parse({ text: `vrrp_instance V {\n${text}` })).map(({ at }) => at.line);
        expect(lines).to.deep.equal(lines.toSorted((a, b) => a - b));
      }),
    );
  });

  it('does not report a setting as missing if unparsed text may contain it', () => {
    const open = ['~SEQ(X,1,2) interface eth$X', '$A= \\\n interface a \\\n\n$A', 'include more.conf'];
    for (const line of open) expect(problemsOf(block('vrrp_instance V', line)), line).to.deep.equal([]);
    const peers = ['unicast_peer {', '~LST(X,1,2) 10.0.0.$X', '}'];
    expect(problemsOf(instanceWith(...peers))).to.deep.equal([]);
  });

  it('warns of programs that keepalived would run as root without checking their permissions', () => {
    const program = instanceWith('notify_master /nowhere/n');
    expect(problemsOf(program)).to.deep.equal([
      'k:1:1: warning: programs run without enable_script_security; set it in global_defs, with script_user',
    ]);
    expect(problemsOf(block('global_defs', 'enable_script_security') + program)).to.deep.equal([]);
  });

  it('reports unknown keywords in every kind of block', () => {
    const kinds = [
      'global_defs',
      'vrrp_instance V',
      'vrrp_sync_group G',
      'vrrp_script S',
      'vrrp_track_file T',
      'vrrp_track_process P',
    ];
    for (const kind of kinds)
      expect(problemsOf(block(kind, 'nonsensical 1')).join(), kind).to.contain("unknown keyword 'nonsensical'");
  });
});
