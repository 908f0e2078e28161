import { type Fault, isAway } from './kind.ts'

/** Long enough for Serf to suspect a host several times. */
const UNSTABLE_MS = 20_000

export const NETWORK_FAULTS: Fault[] = [
  {
    type: 'fault',
    name: 'partition',
    inject: async ({ lab, target, others }) => {
      const rest = others.map(({ name }) => name)
      await lab.split([target.name], rest)
      return () => lab.heal()
    },
    isShown: isAway,
    outlast: (scene) => scene.untilTakenOver(),
  },
  {
    type: 'fault',
    name: 'one-way-partition',
    inject: async ({ lab, target, pick }) => {
      await lab.cut({ host: target.name, how: pick(['input', 'output'] as const) })
      return () => lab.heal()
    },
    isShown: isAway,
    outlast: (scene) => scene.untilTakenOver(),
  },
  {
    // The third host still reaches both.
    type: 'fault',
    name: 'partial-partition',
    inject: async ({ lab, target, others, pick }) => {
      await lab.split([target.name], [pick(others).name])
      return () => lab.heal()
    },
    outlast: ({ hold }) => hold(UNSTABLE_MS),
  },
  {
    type: 'fault',
    name: 'packet-loss',
    inject: async ({ lab, target, pick }) => {
      await lab.loss(pick([10, 20, 30]), target.name)
      return () => lab.heal()
    },
    outlast: ({ hold }) => hold(UNSTABLE_MS),
  },
]
