import { buildDatabases, DATABASES } from '../../test/support/databases.ts'
import { eventually } from '../../test/support/eventually.ts'
import { IMAGE } from '../../test/support/images.ts'
import {
  createDatabaseApp,
  type DatabaseApp,
  ENGINES,
} from '../../test/support/lab/database-app.ts'
import type { LabHost } from '../../test/support/lab/host.ts'
import type { Lab } from '../../test/support/lab/lab.ts'
import { run } from '../../test/support/lab/shop.ts'
import { openSsh } from '../../test/support/lab/ssh.ts'
import type { Scenario, ScenarioContext } from '../kit/scenario.ts'
import { runSeries } from '../lab/run-series.ts'
import { withLab } from '../lab/with-lab.ts'
import { type Figure, withRatio } from '../report/figure.ts'

/** Of pgbench, for 1 GB. */
const SCALE = 66
const ROWS_PER_PAGE = 61
const folder = (volume: string): string => `/var/lib/docker/volumes/${volume}/_data`

const sql = (host: LabHost, ...statements: string[]): Promise<string> =>
  host.docker(
    'exec',
    'shop-pg-1',
    'psql',
    '-U',
    'postgres',
    '-qAt',
    ...statements.flatMap((each) => ['-c', each]),
  )

/** When PostgreSQL in that container last began to accept connections. */
const untilAccepting = (host: LabHost, container: string): Promise<number> =>
  eventually(async () => {
    const lines = await host.exec([
      'sh',
      '-c',
      `docker logs -t ${container} 2>&1 | grep 'ready to accept'`,
    ])
    return Date.parse(lines.split('\n').at(-1)?.split(' ')[0] ?? '')
  })

/** Leaves the service where it was, and resolves to the downtime in seconds. */
const moveByHand = async (
  app: DatabaseApp,
  from: LabHost,
  to: LabHost,
  ssh: string,
): Promise<number> => {
  await to.docker('volume', 'create', 'plain')
  await from.exec(['sync'])
  await run(from, 'stop', 'pg')
  const [stop] = (await app.receiver.requests('/pg/')).slice(-1)
  const unpack = `tar -C ${folder('plain')} --numeric-owner -xp && sync -f ${folder('plain')}`
  await from.exec([
    'sh',
    '-ec',
    `tar -C ${folder('shop_pg')} -c . | ${ssh} root@${to.address} '${unpack}'`,
  ])
  await to.docker(
    'run',
    '-d',
    '--name',
    'plain',
    '-v',
    'plain:/data',
    DATABASES,
    'bash',
    '-c',
    ENGINES.pg.serve,
  )
  const acceptsAt = await untilAccepting(to, 'plain')
  await to.exec(['sh', '-ec', 'docker rm -f plain; docker volume rm plain'])
  await run(from, 'start', 'pg')
  await app.untilWritten('pg')
  return (acceptsAt - (stop?.at ?? Number.NaN)) / 1000
}

const measureMoves = async (app: DatabaseApp, context: ScenarioContext): Promise<Figure[]> => {
  const { key, knownHosts } = await openSsh(app.lab)
  let [from, to] = [app.lab.host('h1'), app.lab.host('h2')]
  const [ours, plain, gaps]: [number[], number[], number[]] = [[], [], []]
  const remark = await runSeries(context, 'moves', context.runs(3), async () => {
    plain.push(await moveByHand(app, from, to, `ssh -i ${key} -o UserKnownHostsFile=${knownHosts}`))
    const [old = ''] = /shop_pg\.superseded\S+/.exec(await run(from, 'move', 'pg', to.name)) ?? []
    await app.untilWritten('pg')
    const acceptsAt = await untilAccepting(to, 'shop-pg-1')
    const times = (await app.receiver.requests('/pg/')).map(({ at }) => at)
    const stoppedAt = Math.max(...times.filter((at) => at < acceptsAt))
    ours.push((acceptsAt - stoppedAt) / 1000)
    gaps.push((Math.min(...times.filter((at) => at > stoppedAt)) - stoppedAt) / 1000)
    await run(from, 'volume', 'rm', old, '--yes')
    ;[from, to] = [to, from]
  })
  const downtime: Figure = {
    name: 'downtime of a move',
    measured: `from the last acknowledged row until PostgreSQL on the new host accepts connections${remark}`,
    unit: 's',
    samples: ours,
    plain: { what: 'stop, `tar` over ssh, `sync` and `docker run`', samples: plain },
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

const measure = async (lab: Lab, context: ScenarioContext): Promise<Figure[]> => {
  const [app, h1] = [await createDatabaseApp(lab, ['pg']), lab.host('h1')]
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
  return [...(await measureMoves(app, context)), ...(await measureCopies(app, context))]
}

export const data: Scenario = {
  name: 'data',
  title: 'moves and standby copies of PostgreSQL',
  run: async (context) => {
    await buildDatabases()
    return withLab(context, 3, (lab) => measure(lab, context), [IMAGE, DATABASES])
  },
}
