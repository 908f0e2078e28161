import assert from 'node:assert/strict'
import { describe, type TestContext, test } from 'node:test'
import {
  findExecContainer,
  findServiceContainer,
} from '../../../src/operations/containers/exec-target.ts'
import { findPrimaryNumber } from '../../../src/operations/containers/primary.ts'
import { selectReplicas } from '../../../src/operations/containers/replicas.ts'
import { createStockedHost, hostView } from '../../cli/stocked-host.ts'

describe('a service with a primary', () => {
  const open = async (t: TestContext, primary: number) => {
    const host = createStockedHost(t)
    await host.startNode()
    for (const number of [1, 2]) await host.replica(`shop/db/${number}`)
    host.placement['hosts'] = [hostView('h1')]
    host.placement['replicas'] = [1, 2].map((number) => ({
      project: 'shop',
      service: 'db',
      number,
      host: 'h1',
      primary: number === primary,
    }))
    const options = { projectName: 'shop' }
    const nameOf = async ({ containerId }: { containerId: string }) =>
      (await host.docker.inspectContainer(containerId)).Name.replace('/', '')
    return {
      exec: async (service: string, index?: number) =>
        nameOf(await findExecContainer({ ...options, service, index }, host.context())),
      composeExec: async (index?: number) =>
        nameOf(
          await findServiceContainer({ name: 'shop' }, { service: 'db', index }, host.context()),
        ),
      forward: async () =>
        (await selectReplicas('db', options, host.context())).map(({ number }) => number),
    }
  }

  test('means the primary, unless a replica is named', async (t) => {
    const { exec, composeExec, forward } = await open(t, 2)
    for (const name of [exec('db'), exec('shop/db'), composeExec()])
      assert.equal(await name, 'shop-db-2')
    for (const name of [exec('db.1'), exec('db', 1), composeExec(1)])
      assert.equal(await name, 'shop-db-1')
    assert.deepEqual(await forward(), [2])
  })

  test("is not another's, and its only replica needs no check", () => {
    const replica = (key: string, number: number, primary?: boolean) => {
      const [project, service] = key.split('/')
      return { project, service, number, primary }
    }
    const others = [replica('blog/db', 3, true), replica('shop/queue', 4, true)]
    const find = (...own: object[]) =>
      findPrimaryNumber({ replicas: [...others, ...own] } as never, 'shop', 'db')
    assert.equal(find(replica('shop/db', 1), replica('shop/db', 2)), undefined)
    assert.equal(find(replica('shop/db', 2, false)), 2)
  })

  test('means no standby while there is none', async (t) => {
    const { exec, composeExec } = await open(t, 0)
    await assert.rejects(exec('db'), /db has no primary at the moment/)
    await assert.rejects(composeExec(), /db has no primary at the moment/)
    assert.equal(await exec('db.2'), 'shop-db-2')
  })
})
