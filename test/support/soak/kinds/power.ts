import { freezeHost } from '../../lab/freeze.ts'
import { type Fault, isAway, type Overlap } from './kind.ts'

/** A command on the target has to begin first, and is then interrupted. */
const allows = ({ actionIsFirst, isOnTarget }: Overlap): boolean => actionIsFirst || !isOnTarget

export const POWER_FAULTS: Fault[] = [
  {
    type: 'fault',
    name: 'power-cut',
    allows,
    inject: async ({ lab, target }) => {
      await lab.kill(target.name)
      return () => lab.boot(target.name)
    },
    isShown: isAway,
    outlast: (scene) => scene.untilTakenOver(),
  },
  {
    type: 'fault',
    name: 'blackout',
    targets: ['database'],
    allows: ({ actionIsFirst }) => actionIsFirst,
    inject: async ({ lab, target, others }) => {
      const names = [target, ...others].map(({ name }) => name)
      await Promise.all(names.map(lab.kill))
      return () => Promise.all(names.map(lab.boot))
    },
  },
  {
    type: 'fault',
    name: 'reboot',
    allows,
    inject: async ({ lab, target }) => {
      await lab.stop(target.name)
      return () => lab.boot(target.name)
    },
  },
  {
    type: 'fault',
    name: 'freeze',
    allows,
    freezesTarget: true,
    inject: ({ lab, target }) => freezeHost(lab, target.name),
    isShown: isAway,
    outlast: (scene) => scene.untilTakenOver(),
  },
]
