import assert from 'node:assert/strict'
import { DATABASES } from '../../test/support/databases.ts'
import { eventually } from '../../test/support/eventually.ts'
import { bash, type DatabaseApp, ENGINES } from '../../test/support/lab/database-app.ts'
import type { LabHost } from '../../test/support/lab/host.ts'
import type { Scenario } from '../kit/scenario.ts'
import { measureBusyVolume } from '../lab/data/measure-busy-volume.ts'
import { sql, startPostgres } from '../lab/data/postgres.ts'
import { withDatabaseApp } from '../lab/data/written-service.ts'

const LOAD = 'while sleep 0.3; do pgbench -h pg -U postgres -nN -c 4 -R 200 -T 3600 postgres; done'
/** Each transaction adds one amount to both tables, so a page that is out of date shows. */
const IS_BALANCED =
  'select (select sum(abalance) from pgbench_accounts) = (select sum(delta) from pgbench_history)'

const untilUpdated = async (app: DatabaseApp): Promise<void> => {
  await app.untilWritten('pg')
  const host = app.lab.host((await app.where('pg'))[0] ?? '')
  const count = () => sql(host, 'select count(*) from pgbench_history')
  const before = await count()
  await eventually(async () => assert.notEqual(await count(), before), { every: 500 })
}

const assertBalanced = async (host: LabHost, folder: string): Promise<void> => {
  const { serve, sql: query } = ENGINES.pg
  const script = `cp -a /copy /data; rm /data/postmaster.pid; (${serve}) >&2 &
    until ${query} 'select 1' &>/dev/null; do kill -0 $!; sleep 0.3; done; ${query} '${IS_BALANCED}'`
  const options = ['--rm', '--network', 'none', '-v', `${folder}:/copy:ro`]
  assert.equal(await host.docker('run', ...options, DATABASES, 'bash', '-ec', script), 't')
}

export const dataScattered: Scenario = {
  name: 'data-scattered',
  title: 'PostgreSQL under scattered writes',
  run: (context) =>
    withDatabaseApp(context, ['pg'], async (app) => {
      const written = await startPostgres(app, context)
      const deploy = (standby?: string) =>
        app.deploy(app.lab.host('h1'), { standby, services: { load: bash(LOAD) } })
      await deploy()
      await untilUpdated(app)
      return measureBusyVolume(
        {
          ...written,
          title: 'scattered writes',
          about:
            'pgbench updates 200 random rows a second in 1 GB, and the last copy must pass `pg_amcheck`, balance its accounts and have every acknowledged row',
          deploy,
          untilWritten: () => untilUpdated(app),
          assertCopy: async (host, folder, before) => {
            await Promise.all([
              app.assertOpens(host, folder, 'pg', before),
              assertBalanced(host, folder),
            ])
          },
        },
        context,
      )
    }),
}
