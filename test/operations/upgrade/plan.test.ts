import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { CONTENT_LABEL, PACKAGES_LABEL } from '../../../src/operations/base-image/build-identity.ts'
import {
  describePlan,
  planHosts,
  planWithoutBuild,
} from '../../../src/operations/upgrade/plan-hosts.ts'
import {
  chooseImage,
  type DatedImage,
  type Installation,
  type UpgradeTarget,
} from '../../../src/operations/upgrade/plan-upgrade.ts'
import type { InstalledHost } from '../../../src/operations/upgrade/survey-hosts.ts'
import { SWARM_TASK_LABEL } from '../../../src/runtime/labels.ts'
import { imageOf, nodeOf } from './fixtures.ts'

const TARGET = { version: '1.9.0', packagesSince: 0, renewsRouters: false }
const RECENT = { ...TARGET, packagesSince: Date.parse('2026-06-01') }
const ROUTERS = { ...RECENT, renewsRouters: true }
const [old, current, newer] = [imageOf('1.6.0'), imageOf('1.9.0'), imageOf('1.10.0')]
const renewed = imageOf(
  '1.9.0',
  { [PACKAGES_LABEL]: '2026-06-02' },
  { Id: 'renewed', packagesAt: Date.parse('2026-06-02') },
)

const hostOf = (image: DatedImage, changes: Partial<Installation> = {}) => {
  const installation = { node: nodeOf(image), tagged: image, images: [image], routerImage: old.Id }
  return {
    id: 'id',
    name: 'h1',
    installation: { arch: 'amd64', ...installation, ...changes },
  } as InstalledHost
}

const plan = (host: InstalledHost, target: UpgradeTarget = TARGET): string =>
  planHosts([host], [], target)
    .map((each) => ('problem' in each ? each.problem : describePlan(each, target)))
    .join()

describe('the plan of an upgrade', () => {
  test('replaces an older node, and keeps a current one with its router', () => {
    assert.equal(plan(hostOf(old)), 'h1: 1.6.0 -> 1.9.0')
    assert.equal(plan(hostOf(current)), 'h1: 1.9.0, up to date')
  })

  test('replaces another build, a node whose image has changed, and one with a backup', () => {
    for (const host of [
      hostOf(imageOf('1.9.0', { [CONTENT_LABEL]: 'other' })),
      hostOf(current, { tagged: renewed }),
      hostOf(current, { hasBackup: true }),
    ])
      assert.equal(plan(host), 'h1: 1.9.0, new image')
  })

  test('with --routers wants current packages in the node, and then in the router', () => {
    assert.equal(
      plan(hostOf(current, { routerImage: current.Id }), ROUTERS),
      "h1: 1.9.0, new image, Debian's current packages, new router",
    )
    assert.equal(plan(hostOf(renewed), ROUTERS), 'h1: 1.9.0, new router')
    for (const routerImage of [renewed.Id, undefined])
      assert.equal(plan(hostOf(renewed, { routerImage }), ROUTERS), 'h1: 1.9.0, up to date')
  })

  test('with --routers also renews an image that was just built on an older base', () => {
    const fresh = imageOf('1.9.0', {}, { packagesAt: renewed.packagesAt })
    assert.equal(plan(hostOf(fresh), RECENT), 'h1: 1.9.0, up to date')
    assert.equal(plan(hostOf(fresh), ROUTERS), 'h1: 1.9.0, new image, new router')
  })

  test('never downgrades a node or an image', () => {
    for (const host of [hostOf(newer, { tagged: old }), hostOf(old, { tagged: newer })])
      assert.match(plan(host), /1\.10\.0, which is newer than this command/)
  })

  test('leaves out a node that it could not replace or restore', () => {
    const planNode = (fields: Record<string, object>) =>
      plan(hostOf(old, { node: nodeOf(old, fields) }))
    assert.match(planNode({ Config: { Image: 'acme/serfnode' } }), /your image acme\/serfnode/)
    assert.match(planNode({ Config: { Labels: { [SWARM_TASK_LABEL]: '1' } } }), /Docker Swarm/)
    assert.match(planNode({ HostConfig: { AutoRemove: true } }), /--rm/)
  })

  test('refuses an unknown host', () => {
    assert.throws(() => planHosts([hostOf(old)], ['h1', 'h9'], TARGET), /no host h9; there are: h1/)
  })

  test('takes the fitting image with the latest packages from any host', () => {
    const hosts = [old, current, renewed, newer].map((image) => hostOf(image))
    assert.equal(chooseImage(hosts, 'amd64', TARGET, [])?.image, renewed)
    assert.equal(chooseImage(hosts, 'arm64', TARGET, []), undefined)
    assert.equal(chooseImage([hostOf(current)], 'amd64', ROUTERS, []), undefined)
  })

  test('renews old packages without a new version, and keeps the router', () => {
    assert.equal(plan(hostOf(current), RECENT), "h1: 1.9.0, new image, Debian's current packages")
    assert.equal(plan(hostOf(renewed), RECENT), 'h1: 1.9.0, up to date')
  })

  const patched = imageOf('1.6.0', {}, { packagesAt: current.packagesAt + 1 })

  test('takes no image with older packages than a receiver of its processor has', () => {
    const choose = (...receivers: InstalledHost[]) =>
      chooseImage([hostOf(current)], 'amd64', TARGET, receivers)?.image
    assert.equal(choose(hostOf(old)), current)
    assert.equal(choose(hostOf(old), hostOf(patched)), undefined)
    assert.equal(choose(hostOf(patched, { arch: 'arm64' })), current)
  })

  test('falls back on an old image of the new version, if that is a step forward', () => {
    const fallBack = (images: DatedImage[], target = RECENT, held = current) => {
      const hosts = images.map((image) => ({
        ...hostOf(image),
        steps: { node: true, router: false },
      }))
      return planWithoutBuild(hosts, [hostOf(held)], target)?.hosts.map(
        ({ installation }) => installation.node.Image,
      )
    }
    assert.deepEqual(fallBack([old, current]), [old.Id])
    assert.equal(fallBack([current]), undefined)
    assert.equal(fallBack([patched]), undefined)
    assert.equal(fallBack([old], ROUTERS), undefined)
    assert.equal(fallBack([old], RECENT, old), undefined)
    assert.equal(fallBack([old], RECENT, renewed), undefined)
  })
})
