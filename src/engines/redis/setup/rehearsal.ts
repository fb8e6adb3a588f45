// Proves that Redis would start with a configuration, by starting the server's own program as the server's user, and
// with the server's view of the file systems, which its unit may have restricted. That process has no port, loads and
// saves no data, writes no log or PID file, and follows no master.

import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { closeSync, existsSync, openSync, readlinkSync } from 'node:fs';
import { chown, mkdtemp, readFile, readlink, rm } from 'node:fs/promises';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { isAbsolute, join, resolve } from 'node:path';
import { errorCode } from '../../../platform/errors.js';
import { lastNamed, quoted, type Directive } from './directives.js';

export interface Obstacle {
  readonly reason: string;
  /** Undefined if Redis does not reveal the line. */
  readonly directive: Directive | undefined;
}

export interface RunningServer {
  readonly pid: number;
  /** Its working directory. */
  readonly dir: string;
}

/**
 * Only root can take another process's view of the file systems, as in another container. Without CAP_SYS_PTRACE, even
 * root cannot.
 */
export function canRehearse(pid: number): boolean {
  if (!existsSync(`/proc/${pid}/root`)) return false;
  return process.getuid?.() === 0 || readlinkSync(`/proc/${pid}/ns/mnt`) === readlinkSync('/proc/self/ns/mnt');
}

/** Null if the server would start. */
export async function rehearse(directives: readonly Directive[], server: RunningServer): Promise<Obstacle | null> {
  const broken = directives.find(({ problem }) => problem !== undefined);
  if (broken !== undefined) return { reason: broken.problem ?? '', directive: broken };
  const obstacle = await findForeignAddress(lastNamed(directives, 'bind'));
  if (obstacle !== null) return obstacle;
  const scratch = await mkdtemp(join(tmpdir(), 'quorate-rehearsal-'));
  try {
    const lines = [...directives.map(rehearsedLine), ...overrides('/proc/self/fd/3/socket')];
    return obstacleIn(await run(lines, { ...server, scratch, needs: needsOf(directives, server.dir) }), directives);
  } finally {
    await rm(scratch, { recursive: true, force: true });
  }
}

/** Redis skips an address that the host lacks only if it has the prefix `-`. */
async function findForeignAddress(directive: Directive | undefined): Promise<Obstacle | null> {
  for (const host of directive?.args.filter((each) => /^[^-][^*]*$/.test(each) && each !== '*') ?? []) {
    const code = await new Promise<string>((done) => {
      const listener = createServer().on('error', (error) => done(errorCode(error)));
      listener.listen(0, host, () => listener.close(() => done('')));
    });
    if (code !== '') return { reason: `it cannot listen on ${host} (${code})`, directive };
  }
  return null;
}

/** Redis opens its log as soon as it reads the line, and has followed a relative `dir` already. */
function rehearsedLine({ name, args, text }: Directive): string {
  const isOmitted = name === 'include' || name === 'logfile' || (name === 'dir' && !isAbsolute(args[0] ?? '/'));
  return isOmitted ? '' : text;
}

function overrides(socket: string): readonly string[] {
  return [
    'port 0',
    `unixsocket ${quoted(socket)}`,
    'unixsocketperm 600',
    'daemonize no',
    'supervised no',
    'pidfile ""',
    'loglevel notice',
    'syslog-enabled no',
    `dbfilename ${randomUUID()}.rdb`,
    'save ""',
    'appendonly no',
    'replicaof no one',
  ];
}

/** What the omitted lines need, as arguments of `LAUNCHER`: the index of a directive, a right, and a path. */
function needsOf(directives: readonly Directive[], dir: string): readonly string[] {
  return directives.flatMap(({ name, args: [path = ''], file }, index) => [
    ...(directives[index - 1]?.file === file ? [] : [String(index), 'read', file]),
    ...(name === 'logfile' && !/^(?:$|\/dev\/|\/proc\/)/.test(path)
      ? [String(index), 'write', resolve(dir, path)]
      : []),
  ]);
}

/**
 * Node cannot give a child the user's other groups. The alarm outlasts the `exec`, and ends a server that hangs, or whose
 * parent was killed. Debian's program chooses what to be by its name.
 */
const LAUNCHER = `use POSIX;
my ($program, $root, $dir, $uid, $gid, $groups, @needs) = @ARGV;
chroot $root or die "cannot enter $root: $!\\n" if $> == 0;
chdir $dir or die "cannot enter $dir: $!\\n";
if ($> == 0) { $) = "$gid $gid $groups"; POSIX::setgid($gid); POSIX::setuid($uid); }
die "cannot become its user\\n" if $< != $uid || $> != $uid;
while (my ($index, $right, $path) = splice @needs, 0, 3) {
  my $tested = -e $path ? $path : $path =~ s{[^/]*$}{}r;
  POSIX::access($tested, $right eq 'read' ? R_OK : W_OK) or die "at line @{[$index + 1]}\\nits user cannot $right $path\\n";
}
alarm 60;
exec { $program } 'redis-server', '-' or die "cannot run $program: $!\\n";`;

const READY = /ready to accept connections/i;
const MAX_OUTPUT_CHARS = 65_536;

interface Stage extends RunningServer {
  readonly scratch: string;
  readonly needs: readonly string[];
}

/** Returns what the server has printed until it was ready, or has exited. */
async function run(lines: readonly string[], { pid, dir, scratch, needs }: Stage): Promise<string> {
  // After an upgrade, the next start uses the new program, which the old sandbox may forbid.
  const running = await readlink(`/proc/${pid}/exe`);
  const program = running.replace(/ \(deleted\)$/, '');
  const root = program === running ? `/proc/${pid}/root` : '/';
  const status = await readFile(`/proc/${pid}/status`, 'utf8');
  const [uid = '', gid = '', groups = ''] = [/^Uid:\s+(\d+)/m, /^Gid:\s+(\d+)/m, /^Groups:(.*)/m].map((form) =>
    form.exec(status)?.[1]?.trim(),
  );
  await chown(scratch, Number(uid), Number(gid));
  const hasTls = lines.some((line) => /^\s*tls-port\s/i.test(line));
  const env = { PATH: '/usr/local/bin:/usr/bin:/bin' };
  // The server may have its own /tmp, so it gets the directory for its socket as a descriptor.
  const directory = openSync(scratch, 'r');
  const words = ['-e', LAUNCHER, program, root, dir, uid, gid, groups, ...needs];
  const child = spawn('perl', words, { env, stdio: ['pipe', 'pipe', 'pipe', directory] });
  closeSync(directory);
  let output = '';
  const collect = (chunk: Buffer): void => {
    output = `${output}${String(chunk)}`.slice(-MAX_OUTPUT_CHARS);
    if (READY.test(output)) child.kill('SIGKILL');
  };
  child.stdout?.on('data', collect);
  child.stderr?.on('data', collect);
  // A program that was built without TLS does not know that directive.
  const text = [...lines, ...(hasTls ? ['tls-port 0'] : []), ''].join('\n');
  child.stdin?.on('error', () => undefined).end(text, 'latin1');
  await new Promise((done, fail) => child.on('close', done).on('error', fail));
  return output;
}

/** Never quotes a line, which may hold a password. */
function obstacleIn(output: string, directives: readonly Directive[]): Obstacle | null {
  if (READY.test(output)) return null;
  const lines = output.split('\n').filter((line) => line.trim() !== '' && !line.startsWith('>>>'));
  const last = lines.find((line) => line.includes('Error loading ACL rule')) ?? lines.at(-1);
  const reason = (last ?? 'it exits without a message').replace(/^\d+:\w .*? [#*] /, '');
  const numbered = directives[Number(/at line (\d+)/.exec(output)?.[1]) - 1];
  const named = directives.findLast(
    ({ name, args: [first = ''] }) =>
      first !== '' && (name === 'user' ? reason.includes(`'${first}'`) : first.includes('/') && reason.includes(first)),
  );
  return { reason, directive: numbered ?? named };
}
