// @test tier=fast needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { untilMatch } from '../../support/eventually.ts'
import { BASE, IMAGE } from '../../support/images.ts'
import { commandOn } from '../../support/lab/command.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { SHOP_FILE, serving, up } from '../../support/lab/shop.ts'

const idle = { image: BASE, command: 'sleep 1d', stop_signal: 'SIGKILL' }

describe('a Compose file on one host', { skip: noLab() }, () => {
  let lab: Lab
  let host: LabHost
  const namespace = (service: string, kind: string): Promise<string> =>
    host.docker('exec', `shop-${service}-1`, 'readlink', `/proc/self/ns/${kind}`)
  const hostNamespace = (kind: string): Promise<string> =>
    host.exec(['readlink', `/proc/self/ns/${kind}`])
  const down = async (...options: string[]): Promise<string> => {
    const { code, stderr } = await commandOn(host, ['down', ...options])
    assert.equal(code, 0, stderr)
    return stderr
  }
  const volumes = async (): Promise<string[]> =>
    (await host.docker('volume', 'ls', '-q', '-f', 'name=shop_')).split('\n').filter(Boolean).sort()

  before(async () => {
    lab = await openLab({ hosts: 1, images: [IMAGE, BASE] })
    host = lab.host('h1')
    await up(host, {
      services: {
        // As in Compose, `ports` has no effect on the host's network.
        direct: { ...serving('direct'), network_mode: 'host', ports: ['80:80'] },
        offline: { ...idle, network_mode: 'none' },
        monitor: { ...idle, pid: 'host', ipc: 'host' },
        plain: { ...idle, volumes: ['own:/own', 'handed-over:/handed', 'dropped:/dropped'] },
      },
      volumes: { own: {}, 'handed-over': {}, dropped: {} },
    })
  })
  after(() => lab?.close())

  test('network_mode: host listens on the host', async () => {
    assert.equal(await namespace('direct', 'net'), await hostNamespace('net'))
    const curl = ['curl', '-sS', '--noproxy', '*', '-m', '30', 'http://127.0.0.1']
    await untilMatch(() => host.exec(curl), /^direct /)
  })

  test('network_mode: none has only the loopback interface', async () => {
    assert.equal(await host.docker('exec', 'shop-offline-1', 'ls', '/sys/class/net'), 'lo')
  })

  for (const kind of ['pid', 'ipc']) {
    test(`${kind}: host shares that namespace with the host, and other services do not`, async () => {
      assert.equal(await namespace('monitor', kind), await hostNamespace(kind))
      assert.notEqual(await namespace('plain', kind), await hostNamespace(kind))
    })
  }

  test('down -v keeps volumes that are external or no longer in the file, and lists the rest', async () => {
    const file = {
      services: { plain: { ...idle, volumes: ['own:/own', 'handed-over:/handed'] } },
      volumes: { own: {}, 'handed-over': { external: true, name: 'shop_handed-over' } },
    }
    await host.write(SHOP_FILE, JSON.stringify(file))
    const output = await down('-v', '-f', SHOP_FILE)
    assert.deepEqual(await volumes(), ['shop_dropped', 'shop_handed-over'])
    assert.deepEqual(output.match(/^deleted volume .*/gm), ['deleted volume shop_own'])
  })

  test('down -v -p without a file deletes the volumes that the project created', async () => {
    await down('-v', '-p', 'shop')
    assert.deepEqual(await volumes(), [])
  })
})
