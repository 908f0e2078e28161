import { HOST_NODE } from '../../../../src/runtime/labels.ts'
import { joinHost } from '../app/install.ts'
import { readListing } from '../evidence/listing.ts'
import { type Fault, isGone, notOnTarget, untilShown } from './kind.ts'

const STAYS_OUT = 'a removed host stays out'

export const MEMBERSHIP_FAULTS: Fault[] = [
  {
    // Removing the database's host would be the user's consent to lose its rows.
    type: 'fault',
    name: 'removed-host',
    targets: ['bystander'],
    allows: notOnTarget,
    // It joins as a new host, which nobody has drained.
    excludes: ['drain'],
    inject: async (scene) => {
      const {
        lab,
        target,
        others: [other],
        serfnode,
        until,
      } = scene
      await lab.kill(target.name)
      await untilShown(scene, isGone)
      await serfnode(other, 'host', 'rm', target.name, '--yes')
      await lab.boot(target.name)
      await until(async () => {
        const { excluded } = (await readListing(target)).view
        return { [STAYS_OUT]: excluded ? [] : [`${target.name} does not know of its removal`] }
      })
      return async () => {
        await serfnode(target, 'leave')
        await joinHost(target, await serfnode(other, 'token', '--node', HOST_NODE))
      }
    },
  },
]
