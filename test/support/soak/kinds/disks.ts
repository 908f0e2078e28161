import { cloneDisk, DAMAGES, damageStateFiles } from '../../lab/disks.ts'
import { listRunning } from '../evidence/engines.ts'
import { readListing } from '../evidence/listing.ts'
import { type Fault, notOnTarget, untilShown } from './kind.ts'

/** All that a host gets back without a hand. */
const STATE_FILES = [
  'work.json',
  'kv.json',
  'services.json',
  'service-outcomes.json',
  'service-ends.json',
  'peers.json',
  'tunnel-peers.json',
]

/** Past the time for which a changed machine waits for its original. */
const CLONE_MS = 25_000

export const DISK_FAULTS: Fault[] = [
  {
    type: 'fault',
    name: 'damaged-state',
    allows: notOnTarget,
    isInstant: true,
    inject: async ({ target, pick }) => {
      const damages = Object.keys(DAMAGES) as (keyof typeof DAMAGES)[]
      const files = [1, 2, 3].map(() => [pick(STATE_FILES), pick(damages)])
      await damageStateFiles(target, Object.fromEntries(files))
      return undefined
    },
  },
  {
    type: 'fault',
    name: 'cloned-host',
    allows: notOnTarget,
    inject: async (scene) => {
      const { lab, target, spare } = scene
      await cloneDisk(lab, target.name, spare.name)
      await lab.boot(target.name)
      // A clone that finds no original rightly takes its place.
      await untilShown(scene, ({ state }) => state === 'up' || state === 'drained', target)
      await lab.boot(spare.name)
      return () => lab.kill(spare.name)
    },
    outlast: async ({ spare, hold, until }) => {
      await hold(CLONE_MS)
      await until(async () => {
        const running = await listRunning([spare])
        const { excluded } = (await readListing(spare)).view
        return {
          'a clone runs nothing': running.map(({ service }) => `it runs ${service}`),
          'a clone is noticed': excluded ? [] : ['its ps does not say so'],
        }
      })
    },
  },
]
