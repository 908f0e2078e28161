import assert from 'node:assert/strict'
import { eventually } from '../eventually.ts'
import type { LabHost } from './host.ts'
import type { DatabaseAdapter, ReplicatedDatabase } from './replicated-database.ts'

export const POSTGRES: DatabaseAdapter = {
  recipe: 'postgres',
  services: { etcd: { target: 'etcd' }, db: { target: 'db' } },
  client: ['psql', '-XAtqw', '-v', 'ON_ERROR_STOP=1'],
  clientEnvironment: { PGHOST: 'db', PGUSER: 'postgres', PGPASSWORD: '$POSTGRES_PASSWORD' },
}

/** Runs a statement in the member on a server. */
export const sqlInMember = async (app: ReplicatedDatabase, server: LabHost, statement: string) =>
  server.docker(
    'exec',
    await app.containerOn(server, 'db'),
    'psql',
    '-XAtU',
    'postgres',
    '-c',
    statement,
  )

/** Waits until exactly one of these servers has a primary, and returns it. */
export const findPrimary = (app: ReplicatedDatabase, servers = app.servers): Promise<LabHost> =>
  eventually(
    async () => {
      const primaries: LabHost[] = []
      for (const server of servers)
        if ((await sqlInMember(app, server, 'select pg_is_in_recovery()')) === 'f')
          primaries.push(server)
      assert.equal(primaries.length, 1)
      return primaries[0] as LabHost
    },
    { every: 1_000 },
  )

/** Each promotion begins a timeline. */
export const readTimeline = async (app: ReplicatedDatabase, server?: LabHost): Promise<number> =>
  Number.parseInt(
    await app.sql('select left(pg_walfile_name(pg_current_wal_lsn()), 8);', server),
    16,
  )
