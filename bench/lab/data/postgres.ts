import { type DatabaseApp, ENGINES } from '../../../test/support/lab/database-app.ts'
import type { LabHost } from '../../../test/support/lab/host.ts'
import type { ScenarioContext } from '../../kit/scenario.ts'
import type { WrittenService } from './written-service.ts'

/** Of pgbench, for 1 GB. */
const SCALE = 66

export const sql = (host: LabHost, ...statements: string[]): Promise<string> =>
  host.docker(
    'exec',
    'shop-pg-1',
    'psql',
    '-U',
    'postgres',
    '-qAt',
    ...statements.flatMap((each) => ['-c', each]),
  )

/** Starts the app, and fills its database on h1 with the tables of pgbench. */
export const startPostgres = async (
  app: DatabaseApp,
  context: ScenarioContext,
): Promise<WrittenService> => {
  const h1 = app.lab.host('h1')
  await app.start()
  context.note('filling the database')
  // Otherwise the log of the bulk load would double the volume.
  await sql(h1, "alter system set max_wal_size = '128MB'", 'select pg_reload_conf()')
  await h1.docker(
    'exec',
    'shop-pg-1',
    'pgbench',
    '-U',
    'postgres',
    '-iqs',
    `${context.amount(SCALE, 2)}`,
    'postgres',
  )
  await sql(h1, 'vacuum analyze', 'checkpoint')
  return { app, service: 'pg', serve: ENGINES.pg.serve, untilWritten: () => app.untilWritten('pg') }
}
