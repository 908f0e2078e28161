import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { ContainerInspect, Docker, ImageInspect } from '../../../src/drivers/docker/client.ts'
import { VERSION } from '../../../src/lib/version.ts'
import { deploy } from '../../../src/operations/deploy/deploy.ts'
import { HOST_ENV, observeHostNode } from '../../../src/operations/hosts/host-node.ts'
import { assertNoDowngrade } from '../../../src/operations/replace-node/assert-no-downgrade.ts'
import { warnOfOtherVersions } from '../../../src/operations/up/guards/versions.ts'
import { isUpgradeFor } from '../../../src/operations/upgrade/plan-upgrade.ts'
import { LABEL } from '../../../src/runtime/labels.ts'
import { container } from '../../connect/fake-engine.ts'
import { listWarnings } from '../up/verdicts.ts'

const imageOf = (version: string, Id = version) =>
  ({
    Id,
    Config: { Labels: { [LABEL.image]: version }, Entrypoint: ['/usr/lib/serfnode/entry'] },
  }) as unknown as ImageInspect

const nodeOf = (version: string) =>
  ({
    Name: '/serfnode',
    Image: version,
    State: { Running: true },
    Config: { Env: HOST_ENV, Labels: { [LABEL.image]: version, [LABEL.byUp]: '1' } },
  }) as unknown as ContainerInspect

/** An engine with a host's node and an image `serfnode` of these versions. Any change to it throws. */
const engineWith = ({ node, image }: { node?: string; image?: string }) =>
  ({
    listContainers: async () => (node ? [container({})] : []),
    inspectContainer: async () => node && nodeOf(node),
    inspectImage: async () => image && imageOf(image),
  }) as unknown as Docker

describe("a host's node", () => {
  test('that is newer than the command is kept with a warning, whichever image the engine has', async () => {
    for (const images of [{}, { image: '1.0.0' }, { image: VERSION }]) {
      const docker = engineWith({ node: '99.0.0', ...images })
      const node = await observeHostNode(docker, await docker.listContainers(), {
        env: {},
      } as never)
      assert.equal(node.isUpgradeDue, false)
      const verdicts = warnOfOtherVersions({ node, cluster: { self: '', hosts: [] } })
      assert.match(listWarnings(verdicts).join(), /the host stays at 99\.0\.0/)
    }
  })

  test('is replaced for a newer or a rebuilt image, and not for its own or an older one', () => {
    const images = [
      imageOf('1.10.0'),
      imageOf('1.9.0', 'rebuilt'),
      imageOf('1.9.0'),
      imageOf('1.8.0'),
    ]
    assert.deepEqual(
      images.map((image) => isUpgradeFor(nodeOf('1.9.0'), image)),
      [true, true, false, false],
    )
  })
})

describe('sending the image serfnode', () => {
  const refusal = /h2 has Serfnode 1\.10\.0, and this would downgrade it to 1\.9\.0/

  test('is refused if the machine has a newer node or image', async () => {
    for (const remote of [{ node: '1.10.0', image: '1.9.0' }, { image: '1.10.0' }]) {
      await assert.rejects(assertNoDowngrade(engineWith(remote), 'h2', '1.9.0'), refusal)
    }
  })

  test('is allowed if it has none, an older one or the same version', async () => {
    for (const remote of [{}, { node: '1.8.0', image: '1.9.0' }])
      await assertNoDowngrade(engineWith(remote), 'h2', '1.9.0')
  })

  test('is refused for a plain node too', async () => {
    const target = { docker: engineWith({ image: '1.10.0' }), host: { at: 'h2' } as never }
    const options = { image: 'serfnode:latest', restart: 'no', timeout: 1 }
    await assert.rejects(
      deploy(target, engineWith({ image: '1.9.0' }), options, { err: {} } as never),
      refusal,
    )
  })
})
