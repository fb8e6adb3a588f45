// A fake cloud API for `address_mode: hooks`, with injectable faults.

import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { addressProgram } from './address-lab.js';
import type { Lab } from '../lab.js';
import type { MonitorPlan } from '../../../../tools/local-hosts/monitor-process.js';
import type { MonitorProgram } from '../hosts/monitor-program.js';
import { completeLines } from '../../complete-lines.js';

/** The hooks that a monitor runs. */
export type CloudVerb = 'claim' | 'release' | 'verify';

export type CloudFault = 'fails' | 'hangs';

export interface CloudCall {
  readonly host: number;
  readonly verb: CloudVerb;
}

/**
 * The hook script. The cloud records which host owns the address. A claim takes it from any other host, and a release
 * has no effect except on the owner. It has no capabilities, as under the shipped unit.
 */
const COMMAND = `#!/bin/sh
cloud=$1 host=$2 verb=$3
case $(cat "$cloud/$verb-$host" 2>/dev/null) in
  fails) echo "$verb is refused: over the quota" >&2; exit 1 ;;
  hangs) echo $$ >>"$cloud/hung-$verb"; sleep 60 ;;
esac
exec 9>"$cloud/lock"
flock 9
owner=$(cat "$cloud/owner" 2>/dev/null)
[ "$verb" = verify ] || echo "$host $verb" >>"$cloud/calls"
case $verb in
  claim)
    echo "$host" >"$cloud/owner"
    ;;
  release)
    [ "$owner" = "$host" ] || exit 0
    rm "$cloud/owner"
    ;;
  verify)
    [ "$owner" = "$host" ] || { echo "host $owner has it" >&2; exit 1; }
    ;;
esac
`;

export class AddressCloud {
  readonly #dir: string;

  constructor(lab: Lab) {
    this.#dir = cloudOf(lab.host(1).dir);
  }

  /** Injects a fault that lasts until `repair`. */
  let(verb: CloudVerb, host: number, fault: CloudFault): void {
    writeFileSync(join(this.#dir, `${verb}-${host}`), fault);
  }

  /** Makes all calls from this host fail. */
  isolate(host: number): void {
    for (const verb of VERBS) this.let(verb, host, 'fails');
  }

  repair(): void {
    for (const verb of VERBS) for (const host of [1, 2, 3]) rmSync(join(this.#dir, `${verb}-${host}`), { force: true });
  }

  owner(): number | null {
    const file = join(this.#dir, 'owner');
    return existsSync(file) ? Number(readFileSync(file, 'utf8')) : null;
  }

  /** Whether the first claim that hung is still running. Throws if none has hung. */
  isClaimHanging(): boolean {
    return existsSync(`/proc/${Number.parseInt(readFileSync(join(this.#dir, 'hung-claim'), 'utf8'), 10)}`);
  }

  /** The claims and releases so far. */
  calls(): readonly CloudCall[] {
    return completeLines(join(this.#dir, 'calls')).map((line) => {
      const [host, verb] = line.split(' ');
      return { host: Number(host), verb: verb as CloudVerb };
    });
  }
}

/** Monitors that move their address through the cloud. */
export function cloudProgram(): MonitorProgram {
  return {
    ...addressProgram(),
    prepare: (site) => addressProgram({ address_mode: 'hooks', address_hooks: hooksOf(site) }).prepare(site),
  };
}

const UNPRIVILEGED = ['setpriv', '--bounding-set=-all', '--inh-caps=-all', '--no-new-privs'];
const VERBS: readonly CloudVerb[] = ['claim', 'release', 'verify'];

function hooksOf({ address, dir }: MonitorPlan): { readonly [Verb in CloudVerb]?: readonly string[] } {
  const cloud = cloudOf(dir);
  mkdirSync(cloud, { recursive: true });
  const program = join(cloud, 'address');
  if (!existsSync(program)) writeFileSync(program, COMMAND, { mode: 0o755 });
  const host = address.split('.').at(-1) ?? '';
  return Object.fromEntries(VERBS.map((verb) => [verb, [...UNPRIVILEGED, program, cloud, host, verb]]));
}

function cloudOf(hostDir: string): string {
  return join(dirname(hostDir), 'cloud');
}
