import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { setImmediate } from 'node:timers/promises'
import { findHostNode } from '../../src/connect/nodes/find-host.ts'
import { DockerError } from '../../src/drivers/docker/errors.ts'
import { LABEL } from '../../src/runtime/labels.ts'

/** Host nodes whose ids are their states. The inspection of `busy` times out. */
const engineWith = (...ids: string[]) =>
  ({
    listContainers: async () =>
      ids.map((Id) => ({
        Id,
        Names: [`/${Id}`],
        Labels: { [LABEL.image]: '1.18.0' },
        Command: '',
      })),
    inspectContainer: async (Id: string) => {
      if (Id === 'busy') throw new DockerError('timeout', 'inspect container busy: no answer')
      return { Id, Config: { Env: ['SERFNODE_HOST=1'] }, State: { Running: Id === 'running' } }
    },
  }) as never

describe('a node that the engine does not inspect in time', () => {
  test('does not hide the running node of the host', async () => {
    assert.equal((await findHostNode(engineWith('busy', 'running')))?.Id, 'running')
  })

  test("is an error if it may be the host's, so that no command starts a second one", async () => {
    await assert.rejects(findHostNode(engineWith('busy')), /no answer/)
    await assert.rejects(findHostNode(engineWith('stopped', 'busy')), /no answer/)
  })
})

describe('the node with the usual name', () => {
  /** The list has the container `listed` under that name, and an inspection by name finds `named`. */
  const find = async (listed: string, named: string) => {
    const calls: string[] = []
    const node = await findHostNode({
      listContainers: async () => {
        await setImmediate()
        calls.push('listed')
        return [
          {
            Id: listed,
            Names: ['/serfnode-host'],
            Labels: { [LABEL.image]: '1.18.0' },
            Command: '',
          },
        ]
      },
      inspectContainer: async (name: string) => {
        calls.push(name)
        const Id = name === 'serfnode-host' ? named : name
        return { Id, Config: { Env: ['SERFNODE_HOST=1'] }, State: { Running: true } }
      },
    } as never)
    return { id: node?.Id, calls }
  }

  test('is found in one round trip', async () => {
    assert.deepEqual(await find('a', 'a'), { id: 'a', calls: ['serfnode-host', 'listed'] })
  })

  test('is the listed one, if the name has just gone to another container', async () => {
    assert.equal((await find('a', 'b')).id, 'a')
  })
})
