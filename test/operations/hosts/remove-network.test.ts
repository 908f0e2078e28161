import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { DockerNetwork } from '../../../src/drivers/docker/client.ts'
import { DockerError } from '../../../src/drivers/docker/errors.ts'
import { removeNetwork } from '../../../src/operations/hosts/remove-network.ts'

const IN_USE = new DockerError('bad-request', 'network serfnode id bf41 has active endpoints')

/** What is printed if the engine refuses. A real engine cannot be made to miscount on demand. */
const printed = async (refusal: DockerError, users: string[]): Promise<string> => {
  const Containers = Object.fromEntries(users.map((Name) => [Name, { Name }]))
  const network = { Id: 'bf41', Name: 'serfnode', Containers }
  const docker = {
    inspectNetwork: async () => network as unknown as DockerNetwork,
    removeNetwork: () => Promise.reject(refusal),
  }
  const lines: string[] = []
  await removeNetwork(docker, network, {
    print: (text) => lines.push(text ?? ''),
    paint: (_, text) => text,
  })
  return lines.join('\n')
}

describe('a service network that the engine refuses to remove', () => {
  test('is reported with the containers that use it', async () => {
    assert.match(await printed(IN_USE, ['proxy']), /^warning: .* stays: it is used by proxy; /)
  })

  test('is reported as needing a restart of Docker if it is empty', async () => {
    assert.match(
      await printed(IN_USE, []),
      /it is empty, .*restart of Docker on its host, run: docker network rm/,
    )
  })

  test('is reported with the message of the engine for any other reason', async () => {
    assert.match(await printed(new DockerError('server', 'disk full'), []), /stays: disk full; /)
  })

  test('is not reported if it has already been removed', async () => {
    assert.equal(await printed(new DockerError('not-found', 'no such network'), []), '')
  })
})
