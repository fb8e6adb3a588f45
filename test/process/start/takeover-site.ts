import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { GROUP, Site } from '../../kit/process/site.js';
import { runCommand } from '../../kit/run-command.js';
import { waitFor } from '../../kit/wait-for.js';
import { tokenIn, tsWithOperator } from '../../kit/process/programs.js';

export const HOSTS = [1, 2, 3];

/** Three hosts with redis-sentinel, on which an operator runs `ts setup --from` and `ts join`. */
export class TakeoverSite extends Site {
  /** The options with which redis-cli reaches a Sentinel. */
  cliArgs: readonly string[] = [];
  #token = '';
  readonly #moved = new Set<number>();

  conf(n: number): string {
    return join(this.dir, `sentinel-${n}.conf`);
  }

  etc(n: number, name = ''): string {
    return join(this.dir, `etc-${n}`, name);
  }

  /** The Sentinels know each other from the start, and have rewritten their files when this resolves. */
  async startSentinels(lines: readonly string[], master = 1): Promise<void> {
    const id = (n: number) => String(n).repeat(40);
    const starts = HOSTS.map(async (n) => {
      const own = [`bind ${this.address(n)}`, `sentinel announce-ip ${this.address(n)}`, `sentinel myid ${id(n)}`];
      const group = [
        `sentinel monitor ${GROUP} ${this.address(master)} 6379 2`,
        `sentinel down-after-milliseconds ${GROUP} 2000`,
        `sentinel failover-timeout ${GROUP} 5000`,
        ...HOSTS.filter((other) => other !== master).map(
          (other) => `sentinel known-replica ${GROUP} ${this.address(other)} 6379`,
        ),
        ...HOSTS.filter((other) => other !== n).map(
          (other) => `sentinel known-sentinel ${GROUP} ${this.address(other)} 26379 ${id(other)}`,
        ),
      ];
      writeFileSync(this.conf(n), [...own, ...group, ...lines, ''].join('\n'));
      await this.launch(n, '/usr/bin/env', ['redis-sentinel', this.conf(n)]);
      await waitFor('a Sentinel', async () => (await this.ask(n, 'SENTINEL', 'FLUSHCONFIG')) === 'OK');
    });
    await Promise.all(starts);
  }

  async ask(n: number, ...words: readonly string[]): Promise<string> {
    return (await runCommand('redis-cli', ['-h', this.address(n), '-p', '26379', ...this.cliArgs, ...words])).trimEnd();
  }

  /** The host that the Sentinel or monitor of host n names as the master. */
  async master(n: number): Promise<string> {
    return (await this.ask(n, 'SENTINEL', 'GET-MASTER-ADDR-BY-NAME', GROUP)).split('\n')[0] ?? '';
  }

  /** Sets host 1 up, or joins another. There is no systemd here, so this stops and starts what the command asks for. */
  async replace(n: number, ...options: readonly string[]): Promise<{ code: number | null; output: string }> {
    const config = ['--config', this.etc(n, 'quorate.yaml')];
    const command = n === 1 ? ['setup'] : ['join', this.address(1)];
    const own = ['--from', this.conf(n), '--data-dir', this.dataDir(n), '--timeout', '60', '--yes', ...config];
    const { code, output } = await tsWithOperator(
      [...command, ...own, ...options],
      {
        'Stop the Sentinel of': () => this.monitor(n).stop(3000),
        'Start the monitor now': () => this.#startOnce(n, config),
      },
      this.#token,
    );
    this.#token = tokenIn(output) ?? this.#token;
    return { code, output };
  }

  /** A repeated command asks again. */
  async #startOnce(n: number, config: readonly string[]): Promise<void> {
    if (this.#moved.has(n)) return;
    this.#moved.add(n);
    await this.launch(n, 'quorated', config);
  }
}
