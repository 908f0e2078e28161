import { buildDatabases, DATABASES } from '../../../test/support/databases.ts'
import { IMAGE } from '../../../test/support/images.ts'
import {
  createDatabaseApp,
  type DatabaseApp,
  type DatabaseName,
} from '../../../test/support/lab/database-app.ts'
import type { ScenarioContext } from '../../kit/scenario.ts'
import { withLab } from '../with-lab.ts'

/** A service on h1 with a volume of its name. The receiver gets `/SERVICE/...` for acknowledged writes. */
export type WrittenService = {
  app: DatabaseApp
  service: string
  /** A script that runs it on the folder /data. */
  serve: string
  untilWritten(): Promise<void>
}

export const volumeFolder = (volume: string): string => `/var/lib/docker/volumes/${volume}/_data`

/** Two hosts, and a machine for the receiver. */
export const withDatabaseApp = async <T>(
  context: ScenarioContext,
  names: readonly DatabaseName[],
  work: (app: DatabaseApp) => Promise<T>,
): Promise<T> => {
  await buildDatabases()
  return withLab(context, 3, async (lab) => work(await createDatabaseApp(lab, names)), [
    IMAGE,
    DATABASES,
  ])
}
