import assert from 'node:assert/strict'
import { eventually } from '../eventually.ts'
import type { LabHost } from './host.ts'
import type { DatabaseAdapter, ReplicatedDatabase } from './replicated-database.ts'

export const MARIADB: DatabaseAdapter = {
  recipe: 'mariadb',
  services: { db: {} },
  client: ['mariadb', '-hdb', '-uapp', '-BN', '--unbuffered', '--skip-reconnect', 'app'],
  clientEnvironment: { MYSQL_PWD: '$MARIADB_PASSWORD' },
}

/** The server whose member the name `db` leads to, for the client on `from`. */
export const findWriter = (app: ReplicatedDatabase, from?: LabHost): Promise<LabHost> =>
  eventually(
    async () => {
      const name = `shop-db-${await app.sql('select @@wsrep_node_name;', from)}`
      for (const server of app.lab.hosts)
        if ((await app.containerOn(server, 'db')) === name) return server
      assert.fail(`no server runs ${name}`)
    },
    { every: 1_000 },
  )

/** Counts how often the members on these servers have become the writer in their present containers. */
export const countTakeovers = async (app: ReplicatedDatabase, servers = app.servers) => {
  let count = 0
  for (const server of servers) {
    const { stderr } = await server.tryExec(['docker', 'logs', await app.containerOn(server, 'db')])
    count += stderr.match(/^db: is now: writer$/gm)?.length ?? 0
  }
  return count
}
