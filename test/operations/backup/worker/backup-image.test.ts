import assert from 'node:assert/strict'
import { describe, type TestContext, test } from 'node:test'
import { requireHost } from '../../../../src/connect/nodes/find-host.ts'
import { createProgress } from '../../../../src/lib/terminal/progress.ts'
import { ensureBackupImage } from '../../../../src/operations/backup/backup-image.ts'
import { makeBackupJob, toBackupSpec } from '../../../../src/operations/backup/backup-job.ts'
import { NO_CLUSTER } from '../../../../src/operations/images/cluster-images.ts'
import { PENDING_IMAGE_ID } from '../../../../src/operations/images/image-recorder.ts'
import { IMAGE } from '../../../spec/compose/load-project.ts'
import { SETTINGS } from '../fixtures.ts'
import { stockImages } from './stocked-images.ts'
import { openStockedWorker } from './stocked-worker.ts'

const open = async (t: TestContext) => {
  const { h1, context, routes } = await openStockedWorker(t)
  const stocked = await stockImages(h1.docker, h1.node)
  const progress = createProgress(context.err)
  const reports: { is_for_deploy: boolean }[] = []
  routes['/v1/images/obtained'] = ({ images }) => void reports.push(...images)
  const ensure = async (repository = SETTINGS.repository) => {
    const request = { docker: h1.docker, base: stocked.base, repository }
    return (await ensureBackupImage(request, progress, context.signal)).name
  }
  const observe = async ({ isPretended = false, hasNode = true } = {}) => {
    const host = await requireHost(context)
    const connection = { host, cluster: hasNode ? await host.hosts() : NO_CLUSTER }
    return makeBackupJob(
      { name: 'shop' } as never,
      SETTINGS,
      connection,
      isPretended ? undefined : { progress, context },
    )
  }
  return { ...stocked, docker: h1.docker, reports, ensure, observe }
}

describe('the image of backups', () => {
  test('is built once for each image of the node, and has rclone only if needed', async (t) => {
    const { ensure, builds, upgrade } = await open(t)
    const names = [await ensure(), await ensure(), await ensure('rclone:box:shop')]
    upgrade()
    names.push(await ensure())
    assert.equal(new Set(names).size, 3)
    assert.deepEqual(
      builds.map(({ buildArgs }) => buildArgs?.['PACKAGES']),
      ['restic', 'restic rclone', 'restic'],
    )
  })

  test('fails if it, or the image of the node, is gone', async (t) => {
    const { ensure, docker, images } = await open(t)
    docker.buildImage = async () => ''
    await assert.rejects(ensure(), /gone after its build/)
    images.clear()
    await assert.rejects(ensure(), /node is gone/)
  })
})

describe('the job that up adds', () => {
  test('runs the image that it builds, which the node may clean up later', async (t) => {
    const { observe, builds, reports } = await open(t)
    const { container } = await observe()
    assert.ok(container.Image.endsWith(builds[0]?.tag ?? 'no build'), container.Image)
    assert.deepEqual(
      reports.map(({ is_for_deploy }) => is_for_deploy),
      [true],
    )
  })

  test('builds nothing in a dry run, and is unchanged there once the image exists', async (t) => {
    const { observe, builds } = await open(t)
    assert.ok(JSON.stringify(await observe({ isPretended: true })).includes(PENDING_IMAGE_ID))
    assert.deepEqual(builds, [])
    const deployed = await observe()
    assert.deepEqual(await observe({ isPretended: true }), deployed)
    assert.ok(!JSON.stringify(deployed).includes(PENDING_IMAGE_ID))
  })

  test('needs no node in a dry run', async (t) => {
    const { observe, images } = await open(t)
    images.clear()
    assert.ok((await observe({ isPretended: true, hasNode: false })).schedule)
  })

  test('has the schedule of the file, and outlasts the timeout of its worker', () => {
    const inputs = { name: 'image', image: IMAGE, socket: '/run/docker.sock' }
    const backup = { to: SETTINGS.repository, cron: '0 4 * * *', timezone: 'Europe/Paris' }
    const { schedule } = toBackupSpec({ name: 'shop', 'x-serfnode': { backup } }, SETTINGS, inputs)
    assert.deepEqual([schedule?.cron, schedule?.timezone], [backup.cron, backup.timezone])
    assert.ok((schedule?.timeout ?? 0) > SETTINGS.timeout)
  })
})
