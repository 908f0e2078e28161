// @test tier=proof needs=docker

import assert from 'node:assert/strict'
import { once } from 'node:events'
import { after, before, describe, test } from 'node:test'
import { PACKAGES_LABEL } from '../../../src/operations/base-image/build-identity.ts'
import { STAGED_IMAGE } from '../../../src/operations/upgrade/read-installation.ts'
import { eventually, untilMatch } from '../../support/eventually.ts'
import { IMAGE } from '../../support/images.ts'
import { signalCommand } from '../../support/lab/command.ts'
import { type LabReceiver, startReceiver } from '../../support/lab/receiver.ts'
import {
  openReplicatedVolume,
  REPLICATED,
  type ReplicatedVolume,
  VOLUME_APP,
  WRITER,
} from '../../support/lab/replicated-volume.ts'
import { noLab } from '../../support/lab/requirements.ts'

const { image: _, pull_policy: __, ...UNBUILT } = WRITER
/** It is built, so that `--pull always` needs no registry. */
const writer = {
  ...UNBUILT,
  build: { context: '.', dockerfile_inline: `FROM ${VOLUME_APP}` },
  deploy: { placement: { constraints: ['node.hostname == h1'] } },
}
const web = {
  ...writer,
  command: ['sleep', 'infinity'],
  volumes: ['files:/files'],
  deploy: {},
  scale: 2,
}

describe('changes to a replicated volume and its hosts', { skip: noLab() }, () => {
  let app: ReplicatedVolume
  let receiver: LabReceiver

  const h1 = () => app.lab.host('h1')
  const write = (files: object) =>
    app.writeProject(
      { writer, web },
      { files },
      { 'x-serfnode': { alerts: { ntfy: `${receiver.url}/ntfy` } } },
    )
  /** Kills `up` when it has said that, and runs it again after `meanwhile`. */
  const interruptUp = async (words: RegExp, meanwhile?: () => Promise<unknown>): Promise<void> => {
    const command = await app.spawn('up')
    let said = ''
    command.stderr.on('data', (chunk) => {
      said += chunk
    })
    const closed = once(command, 'close')
    await untilMatch(async () => said, words)
    await signalCommand(command, 'SIGKILL')
    await closed
    await meanwhile?.()
    await app.serfnode('up')
    await app.untilWriting([h1()])
    await app.assertReadable(h1())
  }

  before(async () => {
    app = await openReplicatedVolume()
    receiver = await startReceiver(app.laptop)
    await app.found()
    await app.writeProject({ writer }, { files: {} })
    await app.serfnode('up')
    await app.untilWriting([h1()])
  })
  after(() => app?.close())

  test('an up that is killed while it makes the copies, or a plain volume, is finished by the next', async () => {
    await write(REPLICATED)
    await interruptUp(/its first copy/, () => write({}))
    await write(REPLICATED)
    await interruptUp(/its first copy/)
    await write({})
    await interruptUp(/is taking over|imported on/)
    await write(REPLICATED)
    await app.serfnode('up')
    await app.assertOnEveryCopy()
  })

  test('a new image replaces each copy and each mount in turn', async () => {
    const listIds = () =>
      Promise.all(
        app.servers.map((each) => each.docker('ps', '-q', '--filter', 'name=shop-files-')),
      )
    const earlier = (await listIds()).join('\n').split('\n')
    await app.measure('a new image', [h1()], () => app.serfnode('up', '--pull', 'always'))
    const later = (await listIds()).join('\n').split('\n')
    assert.deepEqual([later.length, later.filter((id) => earlier.includes(id))], [6, []])
    await app.assertOnEveryCopy()
  })

  test('an upgrade replaces each node and router in turn', async () => {
    await h1().write(
      '/srv/image/Dockerfile',
      `FROM ${IMAGE}\nLABEL ${PACKAGES_LABEL}=${new Date().toISOString()}`,
    )
    const image = await h1().docker('build', '-qt', STAGED_IMAGE, '/srv/image')
    await app.measure('an upgrade', [h1()], () => app.serfnode('upgrade', '--routers'))
    for (const host of app.servers)
      assert.equal(await host.docker('inspect', '-f', '{{.Image}}', 'serfnode-router'), image)
    await app.assertOnEveryCopy()
  })

  test('an alert counts the whole copies, and an update goes on without the dead host', async () => {
    await app.lab.kill('h3')
    const readAlerts = async () =>
      (await receiver.requests('/ntfy')).map(({ body }) => body).join('\n')
    await untilMatch(readAlerts, /^h3 is lost, so .*2 of 3 copies whole/m)
    assert.match(await app.serfnode('what-if'), /^shop_files has 2 of 3 copies whole/m)
    await app.serfnode('up', '--force-recreate')
    await app.untilWriting([h1()])
    await app.boot(app.lab.host('h3'))
    await app.assertOnEveryCopy()
  })

  test('a copy moves to a fourth host', async () => {
    const { laptop } = app
    await app.serfnode('host', 'add', laptop.address)
    const [, number] = /(\d)$/.exec(await app.containerOn(app.lab.host('h2'), 'files-copy')) ?? []
    await app.measure('a move', [h1()], () => app.serfnode('move', `files-copy.${number}`, 'h4'))
    await app.assertOnEveryCopy([h1(), app.lab.host('h3'), laptop])
    const container = await app.containerOn(laptop, 'files-copy')
    assert.match(
      await eventually(() => laptop.docker('exec', container, 'lsattr', '/store/brick/data/seed')),
      /^--S/,
    )
  })
})
