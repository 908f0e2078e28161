// @test tier=proof needs=docker

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { ROOT } from '../../support/docs.ts'
import { eventually } from '../../support/eventually.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { findWriter, MARIADB } from '../../support/lab/mariadb-recipe.ts'
import {
  openReplicatedDatabase,
  type ReplicatedDatabase,
} from '../../support/lab/replicated-database.ts'
import { buildVolumeApp, REPLICATED, VOLUME_APP } from '../../support/lab/replicated-volume.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { buildTools } from '../../support/tools-image.ts'

const WORDPRESS = 'serfnode-test-wordpress'
const PICTURE = join(ROOT, 'docs/pictures/phone.png')
const PASSWORD = 'correct-horse-battery-staple-9'
const SITE = 'http://blog.test:8080'
const BLOG = {
  image: WORDPRESS,
  pull_policy: 'never',
  init: true,
  scale: 3,
  ports: ['8080:80'],
  environment: { DB_PASSWORD: '$MARIADB_PASSWORD' },
  depends_on: { db: { condition: 'service_healthy' } },
  volumes: ['uploads:/var/lib/wordpress/wp-content/uploads'],
}

describe("Debian's WordPress on three hosts, with the recipe and a replicated volume", {
  skip: noLab(),
}, () => {
  let app: ReplicatedDatabase
  const uploads: { id: number; source_url: string }[] = []

  /** As a visitor on the laptop, who reaches that server. */
  const curl = (server: LabHost, ...args: string[]) =>
    app.laptop.exec(
      [
        'curl',
        '-fsS',
        '--noproxy',
        '*',
        '-m',
        '60',
        '-b',
        '/srv/cookies',
        '-c',
        '/srv/cookies',
        '--resolve',
        `blog.test:8080:${server.address}`,
        ...args,
      ],
      { timeoutMs: 90_000 },
    )

  const upload = async (server: LabHost): Promise<void> => {
    const nonce = await curl(server, `${SITE}/wp-admin/admin-ajax.php?action=rest-nonce`)
    const form = ['-H', `X-WP-Nonce: ${nonce}`, '-F', `file=@${PICTURE}`]
    uploads.push(JSON.parse(await curl(server, ...form, `${SITE}/?rest_route=/wp/v2/media`)))
  }

  const assertAllThere = async (server: LabHost): Promise<void> => {
    for (const { id, source_url } of uploads) {
      assert.equal(JSON.parse(await curl(server, `${SITE}/?rest_route=/wp/v2/media/${id}`)).id, id)
      await curl(server, '-o', '/srv/picture', source_url)
      const stored = await app.laptop.exec(['base64', '-w0', '/srv/picture'])
      assert.equal(stored, readFileSync(PICTURE, 'base64'))
    }
  }

  before(async () => {
    await Promise.all([
      buildTools(WORDPRESS, join(ROOT, 'test/support/wordpress')),
      buildVolumeApp(),
    ])
    app = await openReplicatedDatabase(MARIADB, [WORDPRESS, VOLUME_APP])
    for (const server of app.servers) await server.docker('tag', VOLUME_APP, 'debian:trixie-slim')
    await app.start()
    await app.writeProject({ blog: BLOG }, { volumes: { uploads: REPLICATED } })
    await app.serfnode('up')
  })
  after(() => app?.close())

  test('is installed, and takes pictures through each host', async () => {
    const [first] = app.servers as [LabHost]
    const account = `user_name=editor&admin_password=${PASSWORD}&admin_password2=${PASSWORD}&admin_email=editor@example.test`
    assert.match(
      await curl(
        first,
        '-d',
        `weblog_title=Blog&${account}`,
        `${SITE}/wp-admin/install.php?step=2`,
      ),
      /Success/,
    )
    await curl(first, '-d', `log=editor&pwd=${PASSWORD}`, `${SITE}/wp-login.php`)
    for (const server of app.servers) await upload(server)
    for (const server of app.servers) await assertAllThere(server)
  })

  test("loses no picture and no row when the database writer's host dies just after an upload", async () => {
    const dead = await findWriter(app)
    const [survivor] = app.except(dead) as [LabHost]
    await upload(dead)
    await app.lab.kill(dead.name)
    await eventually(() => upload(survivor), { every: 1_000 })
    for (const server of app.except(dead))
      await eventually(() => assertAllThere(server), { every: 1_000 })
    await app.assertNothingLost(survivor)
  })
})
