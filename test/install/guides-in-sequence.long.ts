// Each guide is tested alone elsewhere. Here they follow each other on one cluster, in an order that `SEED` repeats.

import { randomInt } from 'node:crypto';
import { expect } from 'chai';
import type { ConfigDocument } from '../../src/api/config.js';
import { randomOf } from '../../tools/random.js';
import type { DebianHost } from './debian-host.js';
import { InstallSite, POSTGRES_PACKAGES } from './site.js';

const SEED = Number(process.env['SEED'] ?? randomInt(1_000_000));
const GUIDES = 'docs/guides';
const REDIS = 'redis-cli -e --no-auth-warning -a $(cat /etc/quorate/redis-password)';
const PSQL = "psql -qAt 'host=10.0.0.5,10.0.0.6,10.0.0.7 target_session_attrs=read-write user=app' -c";

/** Accepts any message at 10.0.0.25, and appends it to /root/mail. */
const MAIL_SERVER = String.raw`cat > /root/smtp <<'END'
printf '220 ready\r\n'
while read -r line; do
  case $line in
    DATA*) printf '354 go on\r\n'; while read -r line && [ "$line" != $'.\r' ]; do echo "$line" >> /root/mail; done ;;
    QUIT*) printf '221 bye\r\n'; exit ;;
  esac
  printf '250 ok\r\n'
done
END
ip address add 10.0.0.25/24 dev eth0
systemd-run systemd-socket-activate --inetd --accept --listen 10.0.0.25:25 bash /root/smtp`;

/** A second instance, as Debian's package provides for one. */
const CACHE_SERVER = `echo cache-secret > cache-password
cat > /etc/redis/redis-cache.conf <<END
port 6380
dir /var/lib/redis
dbfilename cache.rdb
requirepass cache-secret
masterauth cache-secret
$([ $(hostname) = ts01 ] || echo replicaof 10.0.0.5 6380)
include /etc/quorate/redis-managed.conf
END
chown redis:redis /etc/redis/redis-cache.conf
systemctl enable --now redis-server@cache`;

interface Reader {
  readonly site: InstallSite;
  /** The host that the guides call "any host". */
  readonly any: DebianHost;
  /** Runs the commands of a page or of its sections. */
  readonly follow: (page: string, ...sections: string[]) => Promise<void>;
  /** Runs commands that a guide only shows. */
  readonly run: (script: string) => Promise<string>;
}

interface Guide {
  readonly name: string;
  readonly play: (reader: Reader) => Promise<unknown>;
  /** Succeeds on 10.0.0.7 while what the guide has set up is in effect. */
  readonly proof?: string;
}

const FOR_BOTH: readonly Guide[] = [
  {
    name: 'access keys',
    play: ({ follow }) => follow('access-keys.md', 'Create a key'),
    proof: 'ts resume --monitor 10.0.0.5 --key-file alice.key',
  },
  {
    name: 'notifications',
    play: ({ any, follow }) => any.run(MAIL_SERVER).then(() => follow('notifications.md', 'Quick start')),
    proof: 'rm -f mail && ts check notifications && grep -q ops@example.org mail',
  },
  {
    name: 'a change of the configuration',
    play: ({ run }) => run('ts config set down_after 8s'),
  },
  {
    name: 'a drain with a reboot',
    async play({ site, run }) {
      await run('ts drain 10.0.0.6');
      await site.host('10.0.0.6').reboot();
      await run('until ts undrain 10.0.0.6; do sleep 1; done');
    },
  },
  {
    name: 'rolling maintenance',
    play: ({ run }) => run('ts rolling -- ssh {host} systemctl restart quorated'),
  },
];

const FOR_REDIS: readonly Guide[] = [
  ...FOR_BOTH,
  {
    name: 'backups',
    play: ({ follow }) => follow('backups.md', 'Take a backup', 'Schedule', 'Restore'),
    proof: 'ts backup list | grep -q verified',
  },
  {
    name: 'the virtual address',
    play: ({ follow }) => follow('virtual-address.md'),
    proof: `${REDIS} -h 10.0.0.100 SET by address`,
  },
  { name: 'the rotation of the secret and the password', play: ({ follow }) => follow('secret.md') },
  {
    name: 'a second group',
    async play({ site, follow }) {
      for (const host of site.hosts) await host.run(CACHE_SERVER);
      await follow('configuration.md', 'Add a group');
    },
    proof:
      "ts show server --group cache && redis-cli -p 6380 --no-auth-warning -a cache-secret INFO | grep -Eq 'link_status:up|connected_slaves:2'",
  },
];

const FOR_POSTGRES: readonly Guide[] = [
  ...FOR_BOTH,
  {
    name: 'backups',
    async play({ follow }) {
      await follow('backups.md', 'PostgreSQL', 'Take a backup', 'Schedule', 'Restore');
    },
    proof: 'ts backup list | grep -q verified && ts backup',
  },
  {
    name: 'clients',
    play: ({ follow }) => follow('postgresql.md', 'Clients'),
    proof: `psql 'host=10.0.0.7 port=6432 user=app' -c "insert into orders (item) values ('pooled')"`,
  },
  {
    name: 'synchronous replication',
    play: ({ follow }) => follow('postgresql.md', 'Synchronous replication'),
    proof: `${PSQL} 'show synchronous_standby_names' | grep -q '^ANY 1 '`,
  },
  {
    name: 'a parameter',
    play: ({ follow }) => follow('postgresql.md', 'Change a parameter'),
    proof: `${PSQL} 'show max_connections' | grep -qx 200`,
  },
  { name: 'the rotation of the secret', play: ({ follow }) => follow('secret.md', 'Rotate the secret') },
];

const CLUSTERS = [
  {
    engine: 'Redis',
    guides: FOR_REDIS,
    packages: undefined,
    install: async (site: InstallSite) => {
      await site.follow('README.md#Quick start', (script) => script.replace(/ --virtual-address \S+/, ''));
      await site.settle();
      await (await site.shownMaster()).run(`${REDIS} SET first kept`);
    },
    data: `${REDIS} GET first | grep -qx kept`,
  },
  {
    engine: 'PostgreSQL',
    guides: FOR_POSTGRES,
    packages: POSTGRES_PACKAGES,
    install: async (site: InstallSite) => {
      for (const section of ['Install', 'Start']) await site.follow(`${GUIDES}/postgresql.md#${section}`);
    },
    data: `${PSQL} "select count(*) from orders where item like 'item %'" | grep -qx 100000`,
  },
];

for (const { engine, guides, packages, install, data } of CLUSTERS) {
  describe(`the guides for ${engine}, one after the other on one cluster (SEED=${SEED})`, () => {
    let reader: Reader;
    /** By path: every setting that the cluster has had, with its latest value. */
    const settings = new Map<string, unknown>();
    let groups: readonly string[] = [];

    before(async function () {
      this.timeout(900_000);
      const site = await InstallSite.open(packages);
      const any = site.host('10.0.0.7');
      const edit = (script: string) => asReaderTypes(script, groups.length > 1);
      reader = {
        site,
        any,
        run: (script) => any.run(edit(script)),
        async follow(page, ...sections) {
          for (const part of sections.length === 0 ? [page] : sections.map((section) => `${page}#${section}`))
            await site.follow(`${GUIDES}/${part}`, edit);
        },
      };
      await install(site);
    });
    after(() => reader?.site.close());

    async function expectNothingGone(played: readonly Guide[]): Promise<void> {
      const { site, any, run } = reader;
      const { configuration } = JSON.parse(await any.run('ts request GET /api/v1/config')) as ConfigDocument;
      groups = configuration.groups.map(({ name }) => name);
      await site.settle();
      const now = new Map(leavesOf(configuration));
      // A rotation replaces the sealed values, and no other guide changes what an earlier one has set.
      const kept = [...settings].filter(([path]) => !/sealed|servers/.test(path));
      expect(Object.fromEntries(now)).to.deep.include(Object.fromEntries(kept));
      for (const [path, value] of now) settings.set(path, value);
      for (const proof of [data, ...played.flatMap((guide) => guide.proof ?? [])]) await run(proof);
    }

    const random = randomOf(SEED);
    const order = guides
      .map((guide) => ({ guide, rank: random.roll(1_000_000) }))
      .toSorted((a, b) => a.rank - b.rank)
      .map(({ guide }) => guide);
    order.forEach((guide, index) =>
      it(`keep what the earlier ones have set up, through ${guide.name}`, async function () {
        this.timeout(600_000);
        await guide.play(reader);
        await expectNothingGone(order.slice(0, index + 1));
      }),
    );

    it('keep all of it through a switchover', async () => {
      await reader.run('ts switchover');
      await expectNothingGone(order);
    });
  });
}

/** Leaves out sample output and the group that has no servers here, and names the group where a command asks for that. */
function asReaderTypes(script: string, hasSeveralGroups: boolean): string {
  const commands = script.startsWith('$ ')
    ? [...script.matchAll(/^\$ (.*)/gm)].map(([, line]) => line).join('\n')
    : script;
  const typed = commands.replace(/^ts add group web .*/m, '');
  const ofGroup = /\bts (?:backup(?: list)?|restore|switchover|add address|config set|check notifications)(?= |$)/gm;
  return hasSeveralGroups ? typed.replace(ofGroup, '$& --group telemetry') : typed;
}

/** The items of a list are identified by their names, if they have any. */
function leavesOf(value: unknown, path = ''): readonly (readonly [string, unknown])[] {
  if (typeof value !== 'object' || value === null) return [[path, value]];
  return Object.entries(value).flatMap(([key, item]: [string, { name?: string } | null]) =>
    leavesOf(item, `${path}/${item?.name ?? key}`),
  );
}
