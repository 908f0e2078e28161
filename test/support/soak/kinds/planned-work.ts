// The acts of docs/reference/standby.md and docs/data/dumps-and-archives.md that come before a loss, or without one.
import { PROJECT } from '../app/compose-file.ts'
import { executeSql } from '../evidence/engines.ts'
import {
  ALONE,
  copyBy,
  deleteOldData,
  loseHost,
  promoteAfterLoss,
  untilProtected,
} from './custody-steps.ts'
import { type Fault, isDrained, type Scene, untilShown } from './kind.ts'

const ARCHIVE = '/srv/soak/db.tar'

/** The engine runs nothing in a container that is paused for a copy, so the statement must be repeatable. */
const untilExecuted = ({ target, until }: Scene, statement: string): Promise<void> =>
  until(() => executeSql(target, `${PROJECT}-db-1`, statement).then(() => ({})))

export const PLANNED_WORK_FAULTS: Fault[] = [
  {
    ...ALONE,
    name: 'planned-reboot',
    isInstant: true,
    inject: async (scene) => {
      const { lab, target, others, pick, serfnode } = scene
      const caller = pick(others)
      await untilProtected(scene)
      await copyBy(scene, caller, 'host', 'drain', target.name)
      await copyBy(scene, caller, 'stop', 'db')
      await loseHost(scene, target, 'stop')
      return async () => {
        await lab.boot(target.name)
        await untilShown(scene, isDrained, caller)
        await serfnode(caller, 'start', 'db')
        await serfnode(caller, 'host', 'undrain', target.name)
      }
    },
  },
  {
    ...ALONE,
    name: 'stop-and-promotion',
    isInstant: true,
    inject: async (scene) => {
      const { target, others, pick } = scene
      await untilProtected(scene)
      await copyBy(scene, pick(others), 'stop', 'db')
      await loseHost(scene, target, 'stop')
      return promoteAfterLoss(scene, target)
    },
  },
  {
    ...ALONE,
    name: 'drain-and-promotion',
    isInstant: true,
    inject: async (scene) => {
      const { target, others, pick, serfnode } = scene
      const caller = pick(others)
      await untilProtected(scene)
      await copyBy(scene, caller, 'host', 'drain', target.name)
      await loseHost(scene, target)
      const bringBack = await promoteAfterLoss(scene, target)
      return async () => {
        await bringBack()
        await untilShown(scene, isDrained, caller)
        await serfnode(caller, 'host', 'undrain', target.name)
      }
    },
  },
  {
    // No row is acknowledged while the table has another name, so the archive has to bring back all of them.
    ...ALONE,
    name: 'restore',
    isInstant: true,
    inject: async (scene) => {
      const { target, others, pick, serfnode } = scene
      const caller = pick([target, ...others])
      await untilExecuted(scene, 'ALTER TABLE IF EXISTS rows RENAME TO exported')
      await serfnode(caller, 'volume', 'export', `${PROJECT}/db`, '-o', ARCHIVE)
      await untilExecuted(scene, 'DROP TABLE IF EXISTS exported')
      await serfnode(caller, 'volume', 'import', `${PROJECT}/db`, ARCHIVE, '--yes')
      await untilExecuted(scene, 'ALTER TABLE IF EXISTS exported RENAME TO rows')
      return async () => {
        await caller.exec(['rm', ARCHIVE])
        await deleteOldData(scene)
      }
    },
  },
]
