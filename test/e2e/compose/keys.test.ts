// @test tier=slow needs=docker

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { BASE, IMAGE } from '../../support/images.ts'
import { commandOn } from '../../support/lab/command.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { run, SHOP_FILE, up } from '../../support/lab/shop.ts'

const idle = { image: BASE, command: 'sleep 1d', stop_signal: 'SIGKILL' }

const NO_DIRECTORIES = {
  defaultAction: 'SCMP_ACT_ALLOW',
  syscalls: [{ names: ['mkdir', 'mkdirat'], action: 'SCMP_ACT_ERRNO' }],
}

describe('the keys of a Compose service', { skip: noLab() }, () => {
  let lab: Lab
  let host: LabHost
  const tryIn = (container: string, script: string) =>
    host.tryExec(['docker', 'exec', container, 'sh', '-c', script])
  const tryUp = async (web: object) => {
    await host.write(
      '/srv/other/compose.yaml',
      JSON.stringify({ services: { web: { ...idle, ...web } } }),
    )
    return commandOn(host, ['up', '-f', '/srv/other/compose.yaml'])
  }

  before(async () => {
    lab = await openLab({ hosts: 1, images: [IMAGE, BASE] })
    host = lab.host('h1')
    await host.write('/srv/shop/profile.json', JSON.stringify(NO_DIRECTORIES, null, 2))
    await host.write('/srv/shop/.env', 'LOCKED=true\n')
    await up(host, {
      services: {
        store: {
          ...idle,
          container_name: 'store',
          volumes: [
            'd:/data:Z',
            { type: 'bind', source: './absent', target: '/locked', read_only: '$LOCKED' },
          ],
        },
        reader: { ...idle, volumes_from: ['store:ro'], security_opt: ['seccomp=profile.json'] },
      },
      volumes: { d: { driver_opts: { type: 'tmpfs', device: 'tmpfs' } } },
    })
  })
  after(() => lab?.close())

  test('a seccomp profile is read beside the file and enforced', async () => {
    assert.match((await tryIn('shop-reader-1', 'mkdir /new')).stderr, /not permitted/)
    assert.equal((await tryIn('store', 'mkdir /new')).code, 0)
  })

  test('a mount is read-only by a variable, and its missing source is created', async () => {
    assert.match((await tryIn('store', 'touch /locked/file')).stderr, /Read-only file system/)
  })

  test('volumes_from finds a container by its container_name', async () => {
    await tryIn('store', 'echo hello > /data/file')
    assert.equal((await tryIn('shop-reader-1', 'cat /data/file')).stdout.trim(), 'hello')
  })

  test('a missing profile is refused with its position', async () => {
    const { code, stderr } = await tryUp({ security_opt: ['seccomp=none.json'] })
    assert.equal(code, 2)
    assert.match(
      stderr,
      /compose.yaml:1:\d+: .*cannot read the seccomp profile .*none.json: ENOENT/,
    )
  })

  test('an image mount works, or is refused by an engine before Docker 28', async () => {
    const api = await host.docker('version', '-f', '{{.Server.APIVersion}}')
    const { code, stderr } = await tryUp({
      volumes: [{ type: 'image', source: BASE, target: '/base' }],
    })
    if (Number(api.split('.')[1]) < 48)
      assert.match(stderr, /web: a mount of type image needs Docker 28/)
    else assert.deepEqual([code, (await tryIn('other-web-1', 'ls /base/etc')).code], [0, 0])
  })

  test('a relabelled volume has its options, and down -v deletes it', async () => {
    const mode = '{{range .Mounts}}{{if .Name}}{{.Mode}}{{end}}{{end}}'
    assert.equal(await host.docker('inspect', '-f', mode, 'store'), 'rw,Z')
    assert.equal((await tryIn('store', 'stat -f -c %T /data')).stdout.trim(), 'tmpfs')
    await run(host, 'down', '-v', '-f', SHOP_FILE)
    assert.equal(await host.docker('volume', 'ls', '-q', '-f', 'name=shop_'), '')
  })
})
