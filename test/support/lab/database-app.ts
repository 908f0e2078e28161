// PostgreSQL, MariaDB and SQLite, each under a writer that reports every acknowledged row to a receiver.

import assert from 'node:assert/strict'
import type { DiagnosedPlacement } from '../../../src/views/diagnosis/problem.ts'
import { buildDatabases, DATABASES } from '../databases.ts'
import { eventually } from '../eventually.ts'
import { IMAGE } from '../images.ts'
import type { LabHost } from './host.ts'
import { type Lab, openLab } from './lab.ts'
import { readApi } from './read-api.ts'
import { startReceiver } from './receiver.ts'
import { joinHosts, run, up } from './shop.ts'

const TABLE = 'create table if not exists entries (id bigint primary key)'

const MARIADB = `[ -d /data/mysql ] || mariadb-install-db --datadir=/data --innodb-log-file-size=8M >/dev/null
mkdir -p /run/mysqld
exec mariadbd --user=root --datadir=/data --skip-grant-tables --skip-name-resolve --bind-address=0.0.0.0 --innodb-log-file-size=8M --innodb-temp-data-file-path=../tmp/ibtmp:12M:autoextend`

/** `sql` takes a statement. `check` is the database's own integrity check. */
export const ENGINES = {
  pg: {
    serve: 'PGDATA=/data POSTGRES_HOST_AUTH_METHOD=trust exec sh /usr/local/bin/start-postgres',
    sql: 'psql -h ${DB:-127.0.0.1} -U postgres -qAtc',
    check: 'pg_amcheck -h 127.0.0.1 -U postgres --install-missing --heapallindexed postgres',
    options: {
      expose: ['5432'],
      healthcheck: { test: 'pg_isready -h 127.0.0.1', interval: '3s', start_period: '5m' },
    },
  },
  maria: {
    serve: MARIADB,
    sql: 'mariadb --skip-ssl -h ${DB:-127.0.0.1} test -Ne',
    check:
      'mariadb --skip-ssl -h 127.0.0.1 test -Ne "check table entries extended" | grep -q "status.OK"',
    options: { expose: ['3306'], stop_signal: 'SIGTERM' },
  },
  lite: {
    // An open connection keeps the write-ahead log in use.
    serve: `exec sqlite3 -cmd '.timeout 9000' -cmd 'pragma journal_mode=wal' -cmd '${TABLE}' /data/db < <(sleep infinity)`,
    sql: "sqlite3 -cmd '.timeout 9000' /data/db",
    check: `[ "$(sqlite3 -cmd '.timeout 9000' /data/db 'pragma integrity_check' 'pragma journal_mode' | xargs)" = 'ok wal' ]`,
    options: { stop_signal: 'SIGTERM' },
  },
}

export type DatabaseName = keyof typeof ENGINES

type Additions = { standby?: unknown; services?: object; volumes?: object }

export const bash = (script: string) => ({
  image: DATABASES,
  init: true,
  stop_signal: 'SIGTERM',
  command: ['bash', '-c', script.replaceAll('$', '$$$$')],
})

const servicesOf = (name: DatabaseName, receiverUrl: string) => {
  const { serve, sql, options } = ENGINES[name]
  const volumes = [`${name}:/data`]
  const writer = `export DB=${name}; while sleep 0.4; do id=$(date +%s%3N)
    timeout 5 ${sql} "${TABLE}; insert into entries values ($id)" 2>/dev/null &&
      printf "GET /${name}/$id HTTP/1.0\\r\\n\\r\\n" >/dev/tcp/${new URL(receiverUrl).host.replace(':', '/')}
  done`
  return {
    [name]: { ...bash(serve), stop_signal: 'SIGINT', ...options, volumes },
    [`${name}-writer`]: {
      ...bash(writer),
      depends_on: [name],
      ...(name === 'lite' && { volumes }),
    },
  }
}

export const readPlacement = async (host: LabHost): Promise<DiagnosedPlacement> =>
  JSON.parse(await readApi(host, '/v1/hosts'))

/** A cluster of `count` hosts with these databases on h1, and one more machine for the receiver. */
export const openDatabaseApp = async (count: number, names: readonly DatabaseName[]) => {
  await buildDatabases()
  return createDatabaseApp(await openLab({ hosts: count + 1, images: [IMAGE, DATABASES] }), names)
}

export const createDatabaseApp = async (lab: Lab, names: readonly DatabaseName[]) => {
  const hosts = lab.hosts.slice(0, -1)
  const receiver = await startReceiver(lab.host(`h${lab.hosts.length}`))

  const acknowledged = async (
    name: DatabaseName,
    before = Number.POSITIVE_INFINITY,
  ): Promise<string[]> =>
    (await receiver.requests(`/${name}/`)).flatMap(({ at, path }) =>
      at < before ? path.slice(name.length + 2) : [],
    )
  const readRows = (name: DatabaseName): string =>
    `${ENGINES[name].check} >&2; ${ENGINES[name].sql} 'select id from entries'`
  const assertIncludes = (listing: string, expected: readonly string[]): void => {
    const rows = new Set(listing.split('\n'))
    assert.notEqual(expected.length, 0)
    assert.deepEqual(
      expected.filter((id) => !rows.has(id)),
      [],
    )
  }

  const file = ({ standby, services, volumes }: Additions = {}) => ({
    services: Object.assign({}, ...names.map((name) => servicesOf(name, receiver.url)), services),
    volumes: {
      ...Object.fromEntries(
        names.map((name) => [name, standby ? { 'x-serfnode': { standby } } : {}]),
      ),
      ...volumes,
    },
  })

  const app = {
    lab,
    hosts,
    receiver,
    file,
    deploy: (host: LabHost, additions?: Additions) => up(host, file(additions)),
    start: async (additions?: Additions): Promise<void> => {
      await app.deploy(lab.host('h1'), additions)
      await joinHosts(lab.host('h1'), hosts.slice(1), ['-v', 'serfnode-host:/var/lib/serfnode'])
      for (const name of names) await app.untilWritten(name)
    },
    untilWritten: async (name: DatabaseName): Promise<void> => {
      const since = Date.now()
      await eventually(
        async () =>
          assert.ok(Number((await acknowledged(name)).at(-1)) > since, `no new row in ${name}`),
        { every: 500 },
      )
    },
    /** The names of the hosts on which the service runs. */
    where: async (service: string): Promise<string[]> => {
      const isThere = async (host: LabHost) =>
        (await host.isOn()) &&
        (await host.docker('ps', '-q', '--filter', `name=^/shop-${service}-1`))
      const found = await Promise.all(hosts.map(isThere))
      return hosts.flatMap(({ name }, index) => (found[index] ? name : []))
    },
    /** The running database passes its check, and has all rows that were acknowledged before that time. */
    assertServes: async (host: LabHost, name: DatabaseName, before?: number): Promise<void> => {
      const expected = await acknowledged(name, before)
      // From another container, because the engine runs nothing in one that is paused for a copy.
      const access =
        name === 'lite' ? ['-v', 'shop_lite:/data'] : ['--network', `container:shop-${name}-1`]
      assertIncludes(
        await host.docker('run', '--rm', ...access, DATABASES, 'bash', '-ec', readRows(name)),
        expected,
      )
    },
    /** The same for a database that is started on a copy of a folder of the host. */
    assertOpens: async (
      host: LabHost,
      folder: string,
      name: DatabaseName,
      before?: number,
    ): Promise<void> => {
      const { serve, sql } = ENGINES[name]
      const script = `cp -a /copy /data; rm -f /data/postmaster.pid; (${serve}) >&2 &
        until ${sql} 'select 1' &>/dev/null; do kill -0 $!; sleep 0.3; done; ${readRows(name)}`
      const listing = await host.docker(
        'run',
        '--rm',
        '--network',
        'none',
        '-v',
        `${folder}:/copy:ro`,
        DATABASES,
        'bash',
        '-ec',
        script,
      )
      assertIncludes(listing, await acknowledged(name, before))
    },
    /** Waits for a standby copy that is taken from now on. */
    untilCopied: (host: LabHost, volume: string) => {
      const since = Date.now()
      return eventually(
        async () => {
          const standby = (await readPlacement(host)).custody?.standbys.findLast(({ volumes }) =>
            volumes.includes(volume),
          )
          assert.ok(
            standby?.copy && Date.parse(standby.copy.taken) > since,
            JSON.stringify(standby),
          )
          return { ...standby, copy: standby.copy }
        },
        { every: 1_000 },
      )
    },
    volumes: async (
      host: LabHost,
    ): Promise<{ name: string; host: string; state: string; bytes: number }[]> =>
      JSON.parse(await run(host, 'volume', 'ls', '--json')),
  }
  return app
}

export type DatabaseApp = Awaited<ReturnType<typeof openDatabaseApp>>
