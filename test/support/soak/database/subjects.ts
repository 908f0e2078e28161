// What the soak can run: a recipe, or replicated volumes.
import { eventually } from '../../eventually.ts'
import type { LabHost } from '../../lab/host.ts'
import { findWriter, MARIADB } from '../../lab/mariadb-recipe.ts'
import { findPrimary, POSTGRES, sqlInMember } from '../../lab/postgres-recipe.ts'
import {
  type DatabaseAdapter,
  openReplicatedDatabase,
  type ReplicatedDatabase,
} from '../../lab/replicated-database.ts'
import { openReplicatedVolume, REDIS, REPLICATED, WRITER } from '../../lab/replicated-volume.ts'
import { addVolumeDisk } from '../../lab/volume-disk.ts'

export type Soaked = Pick<
  ReplicatedDatabase,
  'lab' | 'servers' | 'boot' | 'except' | 'writes' | 'trySerfnode' | 'close'
> & {
  /** The names of the processes that a crash kills. */
  program: RegExp
  start(): Promise<void>
  /** Resolves to the host of the primary. */
  beginRound(): Promise<LabHost>
  addBallast?(): Promise<unknown>
  untilWhole(): Promise<void>
  /** Which of these acknowledged writes the copy on that server lacks. */
  findMissing(server: LabHost, ids: readonly string[]): Promise<string[]>
}

type Recipe = {
  adapter: DatabaseAdapter
  program: RegExp
  findPrimary(app: ReplicatedDatabase): Promise<LabHost>
  sqlInMember(app: ReplicatedDatabase, server: LabHost, statement: string): Promise<string>
  /** A table of 2,000 rows. */
  series: string
}

const BALLAST =
  'drop table if exists ballast; create table ballast (id serial primary key, bulk text);'

const openRecipe = async (recipe: Recipe): Promise<Soaked> => {
  const app = await openReplicatedDatabase(recipe.adapter)
  const insert = `insert into ballast (bulk) select repeat('x', 1000) from ${recipe.series};\n`
  return {
    ...app,
    program: recipe.program,
    start: async () => {
      await Promise.all(app.servers.map(({ name }) => addVolumeDisk(app.lab, name)))
      await Promise.all(app.servers.map(app.boot))
      await app.start()
    },
    beginRound: async () => {
      await eventually(() => app.sql(BALLAST), { every: 1_000 })
      return recipe.findPrimary(app)
    },
    // A database has room in its files, and would not notice a full disk under the clients' small rows.
    // It may fail or hang, as any client's work does during a fault.
    addBallast: () =>
      Promise.allSettled(app.servers.map((server) => app.sql(insert.repeat(5), server))),
    findMissing: async (server, ids) => {
      const rows = new Set(
        (await recipe.sqlInMember(app, server, 'select id from entries')).split('\n'),
      )
      return ids.filter((id) => !rows.has(id))
    },
  }
}

/** One volume has a writer on each host. The other has a single Redis, whose host counts as the primary's. */
const openVolumes = async (): Promise<Soaked> => {
  const app = await openReplicatedVolume()
  const untilWhole = async (): Promise<void> => {
    for (const file of ['writes', 'keys']) await app.untilWriting(app.servers, file)
    for (const key of ['files', 'queue']) await app.untilWhole(key)
  }
  return {
    ...app,
    program: /^(glusterfsd|redis-server)$/,
    start: async () => {
      await app.found()
      await app.writeProject({ writer: WRITER, ...REDIS }, { files: REPLICATED, queue: REPLICATED })
      await app.serfnode('up')
      await untilWhole()
    },
    beginRound: () => app.findRedis(),
    untilWhole,
    findMissing: async (server, ids) => [
      ...(await app.findMissing(server, 'files-copy', '/store/brick/data', ids)),
      ...(await app.findMissingKeys(server)),
    ],
  }
}

export const SOAKED: Record<string, () => Promise<Soaked>> = {
  postgres: () =>
    openRecipe({
      adapter: POSTGRES,
      program: /^postgres$/,
      findPrimary,
      sqlInMember,
      series: 'generate_series(1, 2000)',
    }),
  mariadb: () =>
    openRecipe({
      adapter: MARIADB,
      program: /^mariadbd$/,
      findPrimary: findWriter,
      sqlInMember: async (app, server, statement) =>
        server.docker(
          'exec',
          await app.containerOn(server, 'db'),
          'mariadb',
          '-Ne',
          statement,
          'app',
        ),
      series: 'seq_1_to_2000',
    }),
  volumes: openVolumes,
}
