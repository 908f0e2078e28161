import { commandOn } from '../../lab/command.ts'
import type { LabHost } from '../../lab/host.ts'
import { resetPeerConnections } from '../../lab/reset-connections.ts'
import { VOLUME } from '../app/compose-file.ts'
import {
  ALONE,
  deleteOldData,
  loseHost,
  promoteAfterLoss,
  untilProtected,
} from './custody-steps.ts'
import type { Fault } from './kind.ts'

const UNTIL_PART_HAS_ARRIVED = `arrived() {
  du -skc /var/lib/docker/volumes/${VOLUME}.incoming* 2>/dev/null | tail -1 | cut -f1
}
until [ "$(arrived)" -gt 2000 ]; do sleep 0.05; done`

const resetDuringMove = async (to: LabHost): Promise<void> => {
  await to.exec(['sh', '-c', UNTIL_PART_HAS_ARRIVED])
  if ((await resetPeerConnections(to)) === 0)
    throw new Error(`${to.name} had no connection to reset`)
}

export const MOVE_FAULTS: Fault[] = [
  {
    ...ALONE,
    name: 'move',
    isInstant: true,
    inject: async (scene) => {
      const { others, pick, serfnode } = scene
      await serfnode(pick(others), 'move', 'db', pick(others).name)
      return () => deleteOldData(scene)
    },
  },
  {
    ...ALONE,
    name: 'interrupted-move',
    inject: async (scene) => {
      const { lab, target, others, pick, hold } = scene
      const [caller, to] = others
      const command = commandOn(caller, ['move', 'db', to.name])
      await hold(pick([3_000, 6_000, 9_000, 12_000]))
      const { name } = pick([target, to])
      await lab.kill(name)
      return async () => {
        await lab.boot(name)
        await command
        await deleteOldData(scene, Date.now())
      }
    },
  },
  {
    ...ALONE,
    name: 'reset-move',
    isInstant: true,
    inject: async (scene) => {
      const { others, serfnode } = scene
      const [caller, to] = others
      await Promise.all([resetDuringMove(to), serfnode(caller, 'move', 'db', to.name)])
      return () => deleteOldData(scene)
    },
  },
  {
    // The new host has had little time for a standby copy, so the newest is often the superseded volume.
    ...ALONE,
    name: 'loss-after-move',
    isInstant: true,
    inject: async (scene) => {
      const to = scene.pick(scene.others)
      await untilProtected(scene)
      await scene.serfnode(scene.target, 'move', 'db', to.name)
      await loseHost(scene, to)
      return promoteAfterLoss(scene, to)
    },
  },
]
