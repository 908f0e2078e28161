import { ensureProgram } from '../../scripts/setup/conda.ts'
import { createSteps } from '../../scripts/setup/steps.ts'
import { buildDatabases, DATABASES } from '../../test/support/databases.ts'
import { IMAGE } from '../../test/support/images.ts'
import { bash } from '../../test/support/lab/database-app.ts'
import { followGuide } from '../../test/support/lab/follow-guide.ts'
import type { LabHost } from '../../test/support/lab/host.ts'
import { buildBackupImage, startS3Server } from '../../test/support/lab/s3-server.ts'
import { up } from '../../test/support/lab/shop.ts'
import type { Scenario } from '../kit/scenario.ts'
import { runSeries } from '../lab/run-series.ts'
import { withLab } from '../lab/with-lab.ts'
import type { Figure } from '../report/figure.ts'

/** The same jobs as a careful operator would script them, on containers of their own. */
const plainTools = (image: string): string => `
restic() {
  docker run --rm -i -h plain -e RESTIC_PASSWORD -e AWS_ACCESS_KEY_ID -e AWS_SECRET_ACCESS_KEY \
    -e "RESTIC_REPOSITORY=$RESTIC_REPOSITORY-plain" --entrypoint restic ${image} -q "$@"
}
await_db() { until docker exec "$1" pg_isready -qh 127.0.0.1; do sleep 0.1; done; }
start_db() {
  docker run -d --name "$1" -e POSTGRES_HOST_AUTH_METHOD=trust -v /var/lib/postgresql/data ${DATABASES}
  await_db "$1"
}
save() { docker exec plain-db pg_dump -U postgres --clean --if-exists | restic backup --stdin; }
load() { restic dump latest /stdin </dev/null | docker exec -i "$1" psql -qU postgres -v ON_ERROR_STOP=1; }
`

const STEPS = [
  {
    name: 'a backup with its rehearsal',
    own: 'serfnode backup now',
    plain: 'save; start_db copy; load copy; docker rm -fv copy',
    what: '`pg_dump` into restic, and from there into a new container',
  },
  {
    name: '`backup restore --as`',
    own: 'serfnode backup restore --as lookup',
    plain: 'start_db copy; load copy',
    what: 'from restic into a new container',
    cleanup: 'serfnode down -v -p lookup --yes; docker rm -fv copy',
  },
  {
    name: '`backup restore`',
    own: 'serfnode backup restore --yes',
    plain: 'docker stop plain-web; save; load plain-db; docker start plain-web',
    what: 'stop, save, load and start, without a trial',
  },
]

/** In seconds, from the container's last end to its last start. */
const readOutage = async (host: LabHost, container: string): Promise<number> => {
  const events = await host.docker(
    ...['events', '--since', '0', '--until', `${Date.now() / 1000}`],
    ...['-f', `container=${container}`, '--format', '{{.Action}} {{.TimeNano}}'],
  )
  const last = (action: string): number =>
    Number([...events.matchAll(new RegExp(`^${action} (\\d+)`, 'gm'))].at(-1)?.[1])
  return (last('start') - last('die')) / 1e9
}

export const restore: Scenario = {
  name: 'restore',
  title: 'Rehearsals and restores',
  run: async (context) => {
    await ensureProgram('minio', createSteps(), context.signal)
    await buildDatabases()
    const image = await buildBackupImage()
    return withLab(
      context,
      2,
      async (lab): Promise<Figure[]> => {
        const host = lab.host('h1')
        const s3 = await startS3Server(lab.host('h2'))
        const time = async (script: string): Promise<number> => {
          const start = performance.now()
          await followGuide(host, `exec >&2${plainTools(image)}${script}`, s3.resticEnv)
          return (performance.now() - start) / 1000
        }
        await up(host, {
          'x-serfnode': { backup: { ...s3.settings, rehearse: '1s' } },
          services: {
            db: {
              image: DATABASES,
              environment: { POSTGRES_HOST_AUTH_METHOD: 'trust' },
              volumes: ['data:/var/lib/postgresql/data'],
              'x-serfnode': { backup: 'postgres' },
            },
            web: { ...bash('sleep infinity'), depends_on: ['db'] },
          },
          volumes: { data: {} },
        })
        await time(`restic init; start_db plain-db; await_db shop-db-1
          docker run -d --init --stop-signal TERM --name plain-web ${DATABASES} sleep infinity`)

        const figures: Figure[] = []
        for (const scale of [1, context.amount(10, 2)]) {
          await time(
            `for db in shop-db-1 plain-db; do docker exec $db pgbench -U postgres -qis ${scale} postgres; done`,
          )
          const rows = `${(scale * 100_000).toLocaleString('en')} rows`
          const pairs = new Map<string, { measured: string; what: string; times: number[][] }>()
          const add = (name: string, measured: string, what: string, pair: number[]): void => {
            pairs.set(name, { measured, what, times: [...(pairs.get(name)?.times ?? []), pair] })
          }
          const remark = await runSeries(context, rows, context.runs(3), async () => {
            for (const { name, own, plain, what, cleanup = '' } of STEPS) {
              add(name, `\`${own}\`, from its start to its end`, what, [
                await time(own),
                await time(plain),
              ])
              await time(cleanup)
            }
            add(
              'the outage of that restore',
              "from the end of the app's container to its start",
              'the same script',
              [await readOutage(host, 'shop-web-1'), await readOutage(host, 'plain-web')],
            )
          })
          for (const [name, { measured, what, times }] of pairs)
            figures.push({
              name: `${rows}: ${name}`,
              measured: `${measured}${remark}`,
              unit: 's',
              samples: times.map(([own = 0]) => own),
              plain: { what, samples: times.map(([, plain = 0]) => plain) },
            })
        }
        return figures
      },
      [IMAGE, DATABASES, image],
    )
  },
}
