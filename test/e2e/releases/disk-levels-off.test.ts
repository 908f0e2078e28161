// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { eventually, untilEqual } from '../../support/eventually.ts'
import { BASE, IMAGE } from '../../support/images.ts'
import { commandOn } from '../../support/lab/command.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { joinHosts, run, SHOP_FILE, untilSettled, up } from '../../support/lab/shop.ts'

const DEPLOYS = 30
const HISTORY = 10
const HAND_MADE = 'shop-web:mine'

const fileOf = (commit: number) => {
  const steps = [
    `FROM ${BASE} AS compile`,
    `RUN head -c 1M /dev/urandom >/app; printf ${commit} >/commit`,
    `FROM ${BASE}`,
    'COPY --from=compile /app /commit /',
    'CMD ["sleep", "1d"]',
  ]
  const build = { dockerfile_inline: steps.join('\n') }
  return { services: { web: { image: `shop-web:c${commit}`, build, stop_signal: 'SIGKILL' } } }
}

describe(`${DEPLOYS} deploys of images that are tagged by commit, on three hosts`, {
  skip: noLab(),
}, () => {
  let lab: Lab
  let h1: LabHost

  const onEach = <T>(read: (host: LabHost) => Promise<T>) => Promise.all(lab.hosts.map(read))
  const commitsOn = async (host: LabHost): Promise<number[]> =>
    (await host.docker('images', '--format', '{{.Tag}}', 'shop-web:c*'))
      .split('\n')
      .flatMap((tag) => (tag ? Number(tag.slice(1)) : []))
  /** It counts the images of all steps and stages, and their layers. */
  const measure = async (host: LabHost) => {
    const images = (await host.docker('images', '-aq')).split('\n').length
    const size = await host.docker('system', 'df', '--format', '{{.Size}}')
    return { images, megabytes: Number.parseFloat(size) }
  }
  /** h1 takes every other deploy and h2 the rest, so h3 only fetches. Some are built beforehand, as in CI. */
  const deploy = async (commit: number): Promise<void> => {
    const host = lab.hosts[commit % 2]!
    await host.write(SHOP_FILE, JSON.stringify(fileOf(commit)))
    if (commit % 5 === 0) await run(host, 'compose', 'build', '-f', SHOP_FILE)
    await run(host, 'up', '-f', SHOP_FILE)
  }
  const untilOnlyFrom = (oldest: number) =>
    untilEqual(async () => (await onEach(commitsOn)).flat().filter((each) => each < oldest), [])

  before(async () => {
    lab = await openLab({ hosts: 3, images: [IMAGE, BASE] })
    h1 = lab.host('h1')
    await h1.write('/srv/mine/Dockerfile', `FROM ${BASE}\nCMD ["sleep", "1d"]`)
    await h1.docker('build', '-t', HAND_MADE, '/srv/mine')
    await up(h1, { services: { web: { image: HAND_MADE, stop_signal: 'SIGKILL' } } })
    await joinHosts(h1, lab.hosts.slice(1))
  })
  after(() => lab?.close())

  test('leave the disk of every host as full as the first half of them did', async (t) => {
    const half = DEPLOYS / 2 + 1
    for (let commit = 1; commit <= half; commit++) await deploy(commit)
    await untilSettled(h1, 3)
    await untilOnlyFrom(half - HISTORY + 1)
    const level = await onEach(measure)
    for (let commit = half + 1; commit <= DEPLOYS; commit++) await deploy(commit)
    await untilOnlyFrom(DEPLOYS - HISTORY + 1)
    const end = await eventually(async () => {
      const now = await onEach(measure)
      const isFlat = now.every(
        ({ images, megabytes }, index) =>
          images <= level[index]!.images && megabytes <= level[index]!.megabytes + 1,
      )
      assert.ok(isFlat, JSON.stringify({ level, now }))
      return now
    })
    t.diagnostic(JSON.stringify({ level, end }))
  })

  test('leave the image that a person made, although its release has left the history', async () => {
    assert.doesNotMatch(await run(h1, 'history', 'web'), /mine/)
    assert.ok(await h1.docker('images', '-q', HAND_MADE))
  })

  test('can each be rolled back to while the history lists them', async () => {
    // The oldest first, since each rollback is a release that pushes one out.
    for (let commit = DEPLOYS - HISTORY + 1; commit <= DEPLOYS; commit++) {
      await run(h1, 'rollback', 'shop/web', '--to', `${commit + 1}`, '--yes')
      assert.equal(await run(h1, 'exec', 'shop/web', 'cat', '/commit'), `${commit}`)
    }
  })

  test('keep their images while image_cleanup is off', async () => {
    const { code, stderr } = await commandOn(h1, ['host', 'set', 'image_cleanup=no'])
    assert.deepEqual([code, /expected on or off/.test(stderr)], [1, true])
    await run(h1, 'host', 'set', 'image_cleanup=off')
    assert.match(await run(h1, 'host', 'settings'), /^image_cleanup +off$/m)
    const oldest = DEPLOYS - HISTORY + 1
    for (const commit of [1, 2, 3]) await deploy(DEPLOYS + commit)
    assert.ok((await commitsOn(lab.hosts[oldest % 2]!)).includes(oldest))
    await run(h1, 'host', 'set', 'image_cleanup=')
    await untilOnlyFrom(oldest + 3)
  })
})
