import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { findServiceContainer } from '../../../src/operations/containers/exec-target.ts'
import { LABEL } from '../../../src/runtime/labels.ts'
import { createStockedHost } from '../../cli/stocked-host.ts'
import { PROJECT_LABEL } from '../../runtime/stocked-engine.ts'

type Stock = (host: ReturnType<typeof createStockedHost>, id: string) => Promise<unknown>

describe('exec asks the node for a better container if the first replica here', () => {
  const cases: Record<string, Stock> = {
    'is gone': ({ docker }, id) => docker.removeContainer(id, { force: true }),
    'is stopped': ({ docker }, id) => docker.stopContainer(id, { timeoutS: 0 }),
    'is draining': ({ docker }, id) => docker.renameContainer(id, `shop-web-1_${id.slice(0, 6)}`),
    'is being updated': ({ run }) =>
      run('next', { [LABEL.replica]: 'shop/web/1/bbbb', [PROJECT_LABEL]: 'shop' }),
  }
  for (const [title, change] of Object.entries(cases)) {
    test(title, async (t) => {
      const host = createStockedHost(t)
      await host.startNode()
      const id = await host.replica('shop/web/1')
      await host.replica('shop/web/2')
      const asksNode = async (): Promise<boolean> => {
        await findServiceContainer(
          { name: 'shop', project: { name: 'shop', services: { web: {} } } },
          { service: 'web' },
          host.context(),
        )
        return host.requests.length > 0
      }
      assert.equal(await asksNode(), false)
      await change(host, id)
      assert.equal(await asksNode(), true)
    })
  }
})
