import { HOST_NODE } from '../../../../src/operations/hosts/host-node.ts'
import { commandOn } from '../../lab/command.ts'
import { VOLUME } from '../app/compose-file.ts'
import {
  ALONE,
  deleteOldData,
  loseHost,
  promoteAfterLoss,
  untilProtected,
} from './custody-steps.ts'
import type { Fault } from './kind.ts'

/** Runs on the move's new host. Once a part of the data has arrived, it resets the node's connections with `$1`. */
const RESET_DURING_MOVE = `node=$(docker inspect -f '{{.State.Pid}}' ${HOST_NODE})
arrived() { du -skc /var/lib/docker/volumes/${VOLUME}.incoming* 2>/dev/null | tail -1 | cut -f1; }
until [ "$(arrived)" -gt 2000 ]; do sleep 0.05; done
until nsenter -t "$node" -n ss -HKtn state established dst "$1" | grep .; do sleep 0.05; done`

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
      const { target, others, serfnode } = scene
      const [caller, to] = others
      await Promise.all([
        to.exec(['sh', '-ec', RESET_DURING_MOVE, 'reset', target.address]),
        serfnode(caller, 'move', 'db', to.name),
      ])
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
