// @test tier=proof needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { eventually, untilMatch } from '../../support/eventually.ts'
import { freezeHost } from '../../support/lab/freeze.ts'
import {
  openReplicatedVolume,
  type ReplicatedVolume,
  WRITER,
} from '../../support/lab/replicated-volume.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { cutPowerOfDisk, fillVolumeDisk, freeVolumeDisk } from '../../support/lab/volume-disk.ts'

describe('a replicated volume loses no acknowledged file in an outage', { skip: noLab() }, () => {
  let app: ReplicatedVolume

  const untilPsSays = (pattern: RegExp) =>
    untilMatch(async () => (await app.trySerfnode('ps')).output, pattern)

  before(async () => {
    app = await openReplicatedVolume()
    await app.found()
    await app.writeProject({ writer: WRITER })
    await app.serfnode('up')
    await app.untilWriting()
  })
  after(() => app?.close())

  test('writers without privileges on all hosts see the files of the image and of each other', async () => {
    assert.match(await app.serfnode('exec', 'writer', 'cat', '/files/seed'), /of the image/)
    for (const server of app.servers) await app.assertReadable(server)
    assert.match(await app.serfnode('volume', 'ls'), /shop_files\.copy\.3 .*3 of 3 copies whole/s)
  })

  test('each host loses power and its page cache in turn', async () => {
    for (const server of app.servers) {
      const others = app.except(server)
      await app.measure('a host loses power', others, () => cutPowerOfDisk(app.lab, server.name))
      await untilPsSays(/2 of 3 copies whole/)
      await app.assertReadable(others[0]!)
      await app.measure('it returns', others, async () => {
        await app.boot(server)
        await app.untilWriting()
        await app.assertOnEveryCopy()
      })
    }
  })

  test('a host that is cut off confirms nothing', async () => {
    const [server, others] = [app.lab.host('h2'), app.except(app.lab.host('h2'))]
    let cutAt = 0
    await app.measure('a host is cut off', others, async () => {
      await app.lab.cut({ host: server.name, how: 'input' })
      cutAt = Date.now()
    })
    await untilPsSays(/2 of 3 copies whole/)
    assert.deepEqual(
      app.writes().filter(({ host, sent }) => host === server.name && sent > cutAt),
      [],
    )
    await app.lab.heal(server.name)
    await app.untilWriting()
    await app.assertOnEveryCopy()
  })

  test('a host is frozen', async () => {
    let resume = async () => {}
    await app.measure('a host is frozen', app.except(app.lab.host('h3')), async () => {
      resume = await freezeHost(app.lab, 'h3')
    })
    await resume()
    await app.untilWriting()
    await app.assertOnEveryCopy()
  })

  test('the disk of a host is full', async () => {
    const server = app.lab.host('h2')
    await app.measure('a disk is full', app.except(server), async () => {
      await fillVolumeDisk(server)
      await untilPsSays(/its disk is full/)
    })
    await app.assertReadable(app.lab.host('h1'))
    await freeVolumeDisk(server)
    await app.untilWriting()
    await app.assertOnEveryCopy()
  })

  test('the disk of a host stalls', async () => {
    const server = app.lab.host('h3')
    const fsfreeze = (flag: string) =>
      server.exec([
        'sh',
        '-ec',
        `cd /var/lib/docker; mountpoint -q volumes; fsfreeze ${flag} volumes`,
      ])
    try {
      await app.measure('a disk stalls', app.except(server), () => fsfreeze('--freeze'))
      await app.assertReadable(app.lab.host('h1'))
    } finally {
      await fsfreeze('--unfreeze')
    }
    await app.untilWriting()
    await app.assertOnEveryCopy()
  })

  test('a mount that crashes restarts its writer, which never sees an empty folder', async () => {
    const server = app.lab.host('h1')
    await server.docker('kill', await app.containerOn(server, 'files-mount'))
    await app.untilWriting()
    await eventually(() => app.assertReadable(server))
  })

  test('all hosts lose power, and two are enough to start again', async () => {
    await Promise.all(app.servers.map(({ name }) => cutPowerOfDisk(app.lab, name)))
    const [late, early] = [app.lab.host('h1'), app.except(app.lab.host('h1'))]
    await Promise.all(early.map(app.boot))
    await app.untilWriting(early)
    await app.assertReadable(early[0]!)
    await app.boot(late)
    await app.untilWriting()
    await app.assertOnEveryCopy()
  })

  test('all hosts are replaced, one after the other', async () => {
    for (const server of app.servers) {
      const others = app.except(server)
      await app.destroy(server)
      await app.untilWriting(others)
      await app.bootEmpty(server)
      await untilMatch(async () => (await app.trySerfnode('host', 'ls')).stdout, /unreachable/)
      await app.measure('a host is replaced', others, () =>
        app.serfnode('host', 'rm', server.name, '--replace', server.address, '--yes'),
      )
      await app.untilWriting()
      await app.assertOnEveryCopy()
    }
  })
})
