import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { type SecretState, switchSecret } from '../../../src/cluster/secret/replace/secret-state.ts'
import { clusterId, newSecret } from '../../../src/cluster/secret/secret.ts'
import { serializeSecret } from '../../../src/cluster/secret/secret-file.ts'
import type { ContainerInspect } from '../../../src/drivers/docker/client.ts'
import { hashDeployment, isDeployedAs } from '../../../src/operations/deploy/ensure-node.ts'
import { LABEL } from '../../../src/runtime/labels.ts'

type Deployment = Parameters<typeof hashDeployment>[0]

const first = newSecret()
const second = switchSecret(first, newSecret().secret)

const deployment = ({ secret }: SecretState, image = 'one') =>
  ({
    node: { name: 'web' },
    images: [image],
    cluster: { id: clusterId(secret) },
  }) as unknown as Deployment

/** The node was deployed with the first secret, and now has `saved`. */
const isKept = (saved: SecretState, next: Deployment): Promise<boolean> => {
  const Labels = { [LABEL.deployed]: hashDeployment(deployment(first)) }
  const docker = { readText: async () => serializeSecret({ ...saved, cluster: 'default' }) }
  return isDeployedAs(
    docker,
    { Id: 'web', Config: { Labels } } as unknown as ContainerInspect,
    next,
  )
}

describe('a node that is deployed again after the secret was replaced', () => {
  test('is kept if it has the new secret, unless something else has changed', async () => {
    assert.equal(await isKept(second, deployment(second)), true)
    assert.equal(await isKept(second, deployment(second, 'two')), false)
  })

  test('is replaced if it was away, or is to join another cluster', async () => {
    assert.equal(await isKept(first, deployment(second)), false)
    assert.equal(await isKept(second, deployment(newSecret())), false)
  })
})
