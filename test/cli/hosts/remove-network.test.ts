import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { removeNetwork } from '../../../src/cli/hosts/remove-network.ts'
import type { DockerNetwork } from '../../../src/drivers/docker/client.ts'
import { DockerError } from '../../../src/drivers/docker/errors.ts'
import { LABEL } from '../../../src/runtime/labels.ts'

const IN_USE = new DockerError('bad-request', 'network serfnode id bf41 has active endpoints')

/** What is printed when the engine refuses. A real one cannot be made to miscount at will. */
const printed = async (refusal: DockerError, users: string[]): Promise<string> => {
  const Containers = Object.fromEntries(users.map((Name) => [Name, { Name }]))
  const network = { Id: 'bf41', Labels: { [LABEL.helper]: 'network' }, Containers }
  const docker = {
    listNetworks: async () => [network as unknown as DockerNetwork],
    inspectNetwork: async () => network as unknown as DockerNetwork,
    removeNetwork: () => Promise.reject(refusal),
  }
  const lines: string[] = []
  await removeNetwork(docker, { line: (text) => lines.push(text ?? ''), paint: (_, text) => text })
  return lines.join('\n')
}

describe('the network of services that the engine does not remove', () => {
  test('is reported with the containers that use it', async () => {
    assert.match(await printed(IN_USE, ['proxy']), /^warning: .* stays: it is used by proxy; /)
  })

  test('is reported as needing a restart of Docker when nothing is in it', async () => {
    assert.match(
      await printed(IN_USE, []),
      /it is empty, .*restart of Docker, run: docker network rm/,
    )
  })

  test("is reported with the engine's words for any other reason", async () => {
    assert.match(await printed(new DockerError('server', 'disk full'), []), /stays: disk full; /)
  })

  test('is not reported when somebody else has removed it', async () => {
    assert.equal(await printed(new DockerError('not-found', 'no such network'), []), '')
  })
})
