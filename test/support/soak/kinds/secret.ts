import { join } from 'node:path'
import { DIST } from '../../../../scripts/setup/paths.ts'
import { HOST_NODE } from '../../../../src/operations/hosts/host-node.ts'
import { type Fault, isGone, untilShown } from './kind.ts'

const REPLACE = ['keys', 'replace-secret', '--node', HOST_NODE]
const REJOIN = [process.execPath, join(DIST, 'cli.cjs'), 'keys', 'rejoin']

// Faults rather than actions, so that they overlap with releases.
export const SECRET_FAULTS: Fault[] = [
  {
    type: 'fault',
    name: 'new-secret',
    isInstant: true,
    inject: async ({ target, serfnode }) => void (await serfnode(target, ...REPLACE)),
  },
  {
    type: 'fault',
    name: 'missed-secret',
    targets: ['bystander'],
    inject: async (scene) => {
      const { lab, target, others, serfnode } = scene
      await lab.cut({ host: target.name, how: 'input' })
      await untilShown(scene, isGone)
      await serfnode(others[0], ...REPLACE)
      await lab.heal()
      return async () => {
        const input = await serfnode(others[0], 'token', '--node', HOST_NODE)
        await target.exec(REJOIN, { input })
      }
    },
  },
]
