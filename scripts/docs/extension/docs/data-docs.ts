import type { SettingDocs } from '../setting-doc.ts'

export const DATA_DOCS: SettingDocs = {
  backup: {
    purpose: 'store encrypted backups outside the cluster',
    meaning:
      "At the top level, it has a scheduled job store the project's volumes and writable folders with restic. In a service, `postgres` or `mariadb` stores a dump in place of the database's files, and `false` leaves the service out.",
    type: 'map; in a service also `postgres`, `mariadb` or `false`',
    example: `
x-serfnode:
  backup:
    to: s3:https://s3.example.com/bucket/shop
    environment:
      RESTIC_PASSWORD: \${BACKUP_PASSWORD:?}
      AWS_ACCESS_KEY_ID: \${S3_KEY:?}
      AWS_SECRET_ACCESS_KEY: \${S3_SECRET:?}
services:
  db:
    image: postgres:17
    x-serfnode:
      backup: postgres`,
    keys: {
      to: {
        type: 'string',
        meaning:
          "Top level. restic's repository, which begins with `s3:`, `b2:`, `azure:`, `gs:`, `swift:`, `sftp:`, `rest:` or `rclone:`. The first backup creates it, but no bucket. An empty value sets up no backups.",
      },
      environment: {
        type: 'map, or a list of `NAME=value`',
        meaning: "restic's variables, up to 50: `RESTIC_PASSWORD`, and the key of the storage.",
      },
      cron: {
        type: 'string',
        default: '`30 3 * * *`',
        meaning: 'When a backup is taken, as in `schedule`.',
      },
      timezone: { type: 'string', default: '`UTC`', meaning: 'The time zone of `cron`.' },
      keep: {
        type: 'map, or `all`',
        default: '`{ last: 3, daily: 14, monthly: 12 }`',
        meaning: 'Which backups stay. With `all`, none is ever removed.',
      },
      'keep.last': { meaning: 'The newest backups.' },
      ...Object.fromEntries(
        Object.entries({
          hourly: 'hours',
          daily: 'days',
          weekly: 'weeks',
          monthly: 'months',
          yearly: 'years',
        }).map(([rule, periods]) => [
          `keep.${rule}`,
          { meaning: `The last backup of so many ${periods}.` },
        ]),
      ),
      exclude: {
        type: 'list',
        meaning:
          'Volumes and mounted paths that are left out, as the Compose file names them: `[cache, ./logs]`.',
      },
      rehearse: {
        default: '`720h`',
        meaning:
          'How often a new backup is read back whole, and its dumps are loaded into a scratch copy.',
      },
      timeout: {
        default: '`12h`',
        meaning: 'How long a backup, or a step of a restore, may take.',
      },
      secrets: {
        type: 'list',
        meaning:
          'Top-level secrets that restic finds in `/run/secrets`, such as an ssh key. They must be text.',
      },
      options: {
        type: 'list',
        meaning: 'Further flags for each call of restic, such as `--limit-upload=5000`.',
      },
      type: {
        meaning:
          "In a service. Takes Serfnode's commands for that database, in place of `dump` and `restore`.",
      },
      dump: {
        type: 'string for `sh -ec`, or a list of words',
        meaning:
          "In a service. Prints the service's data. It runs in the primary, or else in the first ready replica.",
      },
      restore: {
        type: 'string for `sh -ec`, or a list of words',
        meaning: "In a service. Replaces the service's data with the dump on its standard input.",
      },
      replaces: {
        type: 'list',
        default: "the database's usual folder",
        meaning:
          'In a service. The paths in its container whose data the dump has, such as `[/data]`. Its other volumes and folders are stored as files.',
      },
      omits: {
        type: 'list',
        meaning:
          'In a service. What its dump leaves out on purpose, as a failed rehearsal names it: `[test, shop.cache]`.',
      },
      external: {
        default: '`false`',
        meaning:
          'In a service. Its commands reach a database outside the project, so no scratch copy can load its dump.',
      },
    },
    guide: 'data/backups.md',
    rules: 'backups.md',
  },
  databases: {
    purpose: 'give each app a database in the PostgreSQL recipe',
    meaning:
      "The databases of the PostgreSQL recipe, by name, each with its owner and extensions. `up` applies them, and drops none. Only the recipe's service `db` may have this key.",
    type: 'map from names to maps',
    example: `
services:
  db:
    build: { context: ., dockerfile: "serfnode:postgres", target: db } # the recipe has this line
    x-serfnode:
      databases:
        shop: { password: "\${SHOP_DB_PASSWORD:?}", extensions: [vector, postgis] }
        blog: { owner: writer, password: "\${BLOG_DB_PASSWORD:?}" }`,
    keys: {
      owner: {
        type: 'string',
        default: "the database's name",
        meaning: 'The role that owns the database, and that the app logs in as.',
      },
      password: {
        type: 'string',
        meaning: "The owner's password. It must not be empty, and is stored like a secret.",
      },
      extensions: {
        type: 'list of strings',
        meaning:
          "The extensions to create in the database. `vector` or `pgvector`, `postgis` and `postgis_*` also add their packages to the build argument `PACKAGES`. List any other extension's package there yourself.",
      },
    },
    notes: [
      'A name has at most 63 bytes, and no control characters. No database may be called `template0`, `template1` or `serfnode_*`.',
      'No owner may be called `pg_*`, `public`, `none`, `patroni`, `patroni_replication` or `patroni_rewind`, or be the `POSTGRES_USER`.',
      'An owner of several databases needs the same password in each.',
    ],
    rules: 'postgres-recipe.md',
  },
  members: {
    purpose: 'run a service that replicates its own data',
    meaning:
      'The replicas hold copies of the same data. Each gets its own host, volumes and name, and none is stopped while the service needs it. `members: true` takes the default of `needs`.',
    type: 'boolean or map',
    example: `
services:
  db:
    image: my_database
    scale: 3
    volumes: ["data:/data"]
    x-serfnode:
      members: { needs: 2 }
volumes:
  data: {}`,
    keys: {
      needs: {
        default: 'more than half of the replicas',
        meaning: 'How many members must be ready for the service to work.',
      },
    },
    notes: ['The service needs a named volume, which no other service may mount.'],
    rules: 'members.md',
  },
  primary: {
    purpose: "lead the service's name to one replica",
    meaning:
      "A second check, beside the health check. The service's name and ports lead only to the replica that passes it, and updates take that replica last.",
    example: `
services:
  db:
    image: my_database
    scale: 3
    x-serfnode:
      primary: { http: ":8008/primary" }`,
    keys: {
      http: {
        type: '`":PORT/PATH"`',
        meaning:
          'Each host requests this of its own replicas twice a second. A status of 2xx passes.',
      },
    },
    rules: 'members.md',
  },
  replicated: {
    purpose: 'keep a volume on three hosts, for replicas on any',
    meaning:
      'Keeps three copies of the volume, so that a dead host costs it no file and its services can run on any host. With fewer than three hosts, it is a plain volume. It is for uploads and small stores.',
    default: '`false`',
    example: `
services:
  web:
    image: shop-app
    scale: 2
    volumes: ["uploads:/app/uploads"]
volumes:
  uploads:
    x-serfnode:
      replicated: true`,
    guide: 'data/replicated-volumes.md',
    rules: 'replicated-volumes.md',
  },
  standby: {
    purpose: 'keep a copy of a volume on another host',
    meaning:
      'Keeps a copy of the volume on another host, so that its service can start there when its own host is lost. What was written after the last copy is missing then. `standby: 5m` is short for `{ every: 5m }`.',
    type: 'duration or map',
    example: `
services:
  db:
    image: postgres:17
    volumes: ["data:/var/lib/postgresql/data"]
volumes:
  data:
    x-serfnode:
      standby:
        every: 5m
        failover: { max_loss: 15m }`,
    keys: {
      every: { meaning: 'The interval between copies.' },
      host: {
        type: 'name of a host',
        default: 'a host that fits the services',
        meaning: 'The host that gets the copy. It does not apply while the data itself is there.',
      },
      max_age: {
        default: 'twice `every`, or `every` plus 5 minutes if that is more',
        meaning: 'An older copy is an alert. It must be longer than `every`.',
      },
      consistency: {
        default: '`pause`, or `hook` if there is one',
        meaning:
          'What holds the writers while the last changes are copied. `pause` freezes their containers, `stop` stops the services, and `hook` runs your commands.',
      },
      max_pause: {
        default: '`30s`',
        meaning:
          'The longest pause. After this time the containers go on, even if the node has died, and that copy is given up.',
      },
      hook: {
        meaning:
          'Commands that make the data consistent. Nothing else holds the writers then. `consistency` must be `hook` or absent.',
      },
      'hook.service': {
        type: 'name of a service',
        meaning:
          'The commands run in a container of this service. It must mount one of the copied volumes.',
      },
      'hook.before': {
        type: 'command',
        meaning: 'Runs before the last changes are copied. It may take an hour.',
      },
      'hook.after': {
        type: 'command',
        meaning:
          'Runs after them, also if `before` has failed. It may take an hour. It can run twice, so make it safe to repeat.',
      },
      failover: {
        meaning:
          "Promotes the copy automatically when the service's host is lost. That takes three hosts or more. In return, the service stops while its host is in a minority.",
      },
      'failover.max_loss': {
        meaning:
          'The loss of writes that you accept. The copy is promoted only if it was at most this old when the host was lost. It must be longer than `every`.',
      },
      'failover.after': {
        default: '`5m`',
        meaning:
          "How long more than half of all hosts must have been without the service's host. A reboot that takes longer loses the writes since the last copy.",
      },
    },
    notes: [
      'All volumes of a service are copied together, with those of the services that share one. Give `standby` to one of them, or the same to each.',
      'It is refused for a volume with another driver or with `driver_opts`, and for a service with a writable folder or `mode: global`.',
    ],
    guide: 'data/standby.md',
    rules: 'standby.md',
  },
}
