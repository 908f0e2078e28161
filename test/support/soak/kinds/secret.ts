import { join } from 'node:path'
import { DIST } from '../../../../scripts/setup/paths.ts'
import { HOST_NODE } from '../../../../src/runtime/labels.ts'
import { WATCHER } from '../app/install.ts'
import { assertHolds } from '../invariants/violation.ts'
import { type Fault, isGone, untilShown } from './kind.ts'

const REPLACE = ['keys', 'replace-secret', '--node', HOST_NODE]
const REJOIN = [process.execPath, join(DIST, 'cli.cjs'), 'keys', 'rejoin']
/** The watcher is a member too, so its host is half of all members, and no secret may be replaced without it. */
const LACKS_MAJORITY = new RegExp(`more than half must; bring back .*${WATCHER}`)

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
      const { lab, target, others, serfnode, attempt } = scene
      await lab.cut({ host: target.name, how: 'input' })
      await untilShown(scene, isGone)
      const { code, stderr } = await attempt(others[0], ...REPLACE)
      await lab.heal()
      if (code !== 0 && LACKS_MAJORITY.test(stderr)) return undefined
      assertHolds({ 'commands end as they should': code === 0 ? [] : [stderr] })
      return async () => {
        const input = await serfnode(others[0], 'token', '--node', HOST_NODE)
        await target.exec(REJOIN, { input })
      }
    },
  },
]
