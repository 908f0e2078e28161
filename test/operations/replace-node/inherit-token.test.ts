import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { findNodes } from '../../../src/connect/nodes/nodes.ts'
import type { Docker } from '../../../src/drivers/docker/client.ts'
import { inheritToken, TOKEN_FILE } from '../../../src/operations/replace-node/inherit.ts'
import type { NodeRunSpec } from '../../../src/operations/run-node/docker-run-line.ts'
import type { Settings } from '../../../src/spec/types.ts'
import { container, fakeEngine, id } from '../../connect/fake-engine.ts'

const boot = { id: 'db-a.123456', name: 'db-a', role: 'db', cluster: 'shop' }

describe('the token of a replaced node', () => {
  const docker = {
    ...fakeEngine([container({})], { [`${id('a')} boot.json`]: boot }),
    exec: async () => ({ exitCode: 0, stdout: 'SN1-x\n', stderr: '' }),
  } as unknown as Docker
  const tokenFor = async (change: { env?: string[]; volumes?: string[] }, cluster = 'shop') => {
    const node: Pick<NodeRunSpec, 'env' | 'volumes' | 'files'> = {
      env: [],
      volumes: [],
      ...change,
    }
    const settings = { cluster } as Settings
    const old = (await findNodes(docker)).find(({ containerId }) => containerId === id('a'))
    const { files = [] } = await inheritToken(docker, node, { settings, old })
    return files.map(({ name }) => name)
  }

  test('is passed to its successor, which needs it to find members on other hosts', async () => {
    assert.deepEqual(await tokenFor({ volumes: ['/srv/data:/data'] }), [TOKEN_FILE])
  })

  test('is not passed on if the successor has a token or joins another cluster', async () => {
    assert.deepEqual(await tokenFor({ volumes: ['/srv/token:/run/secrets/serfnode_token:ro'] }), [])
    assert.deepEqual(await tokenFor({ volumes: ['/srv/secrets:/run/secrets'] }), [])
    assert.deepEqual(await tokenFor({ env: ['PEER=10.0.0.5'] }), [])
    assert.deepEqual(await tokenFor({}, 'blog'), [])
  })
})
