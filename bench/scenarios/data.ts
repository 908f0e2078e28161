import type { DatabaseApp } from '../../test/support/lab/database-app.ts'
import type { Scenario, ScenarioContext } from '../kit/scenario.ts'
import { measureMoves } from '../lab/data/measure-moves.ts'
import { sql, startPostgres } from '../lab/data/postgres.ts'
import { type WrittenService, withDatabaseApp } from '../lab/data/written-service.ts'
import { runSeries } from '../lab/run-series.ts'
import { type Figure, withRatio } from '../report/figure.ts'

const ROWS_PER_PAGE = 61

const measureDowntime = async (
  written: WrittenService,
  context: ScenarioContext,
): Promise<Figure[]> => {
  const { samples, plain, gaps, remark } = await measureMoves(written, context)
  const downtime: Figure = {
    name: 'downtime of a move',
    measured: `from the last acknowledged row until PostgreSQL on the new host accepts connections${remark}`,
    unit: 's',
    samples,
    plain,
  }
  const gap: Figure = {
    name: 'the same until a client writes again',
    measured:
      'between two acknowledged rows; the name follows after a health check, which has an interval of 3 s',
    unit: 's',
    samples: gaps,
  }
  return [...withRatio(downtime, 0.33), gap]
}

const measureCopies = async (app: DatabaseApp, context: ScenarioContext): Promise<Figure[]> => {
  const host = app.lab.host((await app.where('pg'))[0] ?? '')
  const bytes = Number(await sql(host, "select pg_database_size('postgres')"))
  const pages = Math.round(bytes / 8192 / 100)
  const stride = Math.floor(
    Number(await sql(host, 'select max(aid) from pgbench_accounts')) / pages,
  )
  await app.deploy(app.lab.host('h1'), { standby: '60s' })
  await app.untilCopied(host, 'shop_pg')
  const [pauses, shares]: [number[], number[]] = [[], []]
  const remark = await runSeries(context, 'copies', context.runs(3), async (number) => {
    const rows = `select generate_series(0, ${pages - 1}) * ${stride} + ${number * ROWS_PER_PAGE}`
    await sql(
      host,
      `update pgbench_accounts set abalance = abalance + 1 where aid in (${rows})`,
      'checkpoint',
    )
    const { copy } = await app.untilCopied(host, 'shop_pg')
    pauses.push(copy.pause_ms / 1000)
    shares.push((100 * copy.sent_bytes) / bytes)
  })
  return [
    {
      name: 'pause for a standby copy',
      measured: `from the agent's request to pause until the engine has unpaused; only small files and the write-ahead log change during the copy${remark}`,
      unit: 's',
      samples: pauses,
      target: { of: 'median', atMost: 1 },
    },
    {
      name: 'sent for a copy after 1 % of the pages changed',
      measured:
        "rsync's bytes in both directions, as a share of the database, after an update of one row in each of those pages and a checkpoint; index pages and the write-ahead log change too",
      unit: '%',
      samples: shares,
      target: { of: 'median', atMost: 5 },
    },
  ]
}

export const data: Scenario = {
  name: 'data',
  title: 'moves and standby copies of PostgreSQL',
  run: (context) =>
    withDatabaseApp(context, ['pg'], async (app) => {
      const written = await startPostgres(app, context)
      return [...(await measureDowntime(written, context)), ...(await measureCopies(app, context))]
    }),
}
