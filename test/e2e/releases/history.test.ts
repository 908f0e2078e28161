// @test tier=slow needs=docker,newest-engine

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import type { UpChanges } from '../../../src/operations/up/list-changes.ts'
import { fetchedTag } from '../../../src/runtime/images/fetched-tag.ts'
import { TABLE_HELPER_NAME } from '../../../src/runtime/ports/table-helper.ts'
import type { ReleaseView } from '../../../src/views/release-view.ts'
import { untilEqual, untilMatch } from '../../support/eventually.ts'
import { BASE, IMAGE } from '../../support/images.ts'
import { commandOn, commandOnTerminal } from '../../support/lab/command.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import {
  fetchShop,
  joinHosts,
  run,
  runForMessages,
  SHOP_FILE,
  serving,
} from '../../support/lab/shop.ts'

const ENV = { HOME: '/srv/home/root', TMPDIR: '/srv', USER: 'ann', SUDO_USER: '' }
const BUILD = { dockerfile_inline: `FROM ${BASE}\nLABEL edition=first` }

const shop = (web: string, api: string, more: object = {}) => ({
  services: {
    web: { ...serving(web), ports: ['8080:80'] },
    api: { ...serving(api), image: undefined, build: BUILD, volumes: ['data:/data'] },
    ...more,
  },
  volumes: { data: {} },
})

const LIST_ENGINE =
  'docker ps -a --no-trunc --format "{{.ID}} {{.Names}}"; docker images -a --no-trunc --format "{{.ID}} {{.Repository}}:{{.Tag}}"; docker volume ls -q; docker network ls -q'

describe('the releases of a project', { skip: noLab() }, () => {
  let lab: Lab
  let h1: LabHost
  let h2: LabHost

  const serfnode = (host: LabHost, ...argv: string[]) => commandOn(host, argv, ENV)
  const up = async (file: object, ...flags: string[]) => {
    await h1.write(SHOP_FILE, JSON.stringify(file))
    return serfnode(h1, 'up', '-f', SHOP_FILE, ...flags)
  }
  const listEngine = async () => (await h1.exec(['sh', '-c', LIST_ENGINE])).split('\n').sort()
  const history = async (host: LabHost, service: string): Promise<string[]> => {
    const releases: ReleaseView[] = JSON.parse(await run(host, 'history', service, '--json'))
    return releases.map(({ number, outcome, user, host }) => `${number} ${outcome} ${user}@${host}`)
  }

  before(async () => {
    lab = await openLab({ hosts: 2, images: [IMAGE, BASE], newestEngine: ['h1'] })
    ;[h1, h2] = [lab.host('h1'), lab.host('h2')]
  })
  after(() => lab?.close())

  test('are predicted on a fresh machine by a dry run that leaves it as it is', async () => {
    const empty = await listEngine()
    const plan = await up(shop('one', 'one'), '--dry-run')
    assert.equal(plan.code, 0, plan.stderr)
    assert.deepEqual(plan.stdout.trim().split('\n').sort(), [
      'would build image shop-api',
      'would create api',
      'would create network shop_default',
      'would create volume shop_data',
      'would create web',
      'would start the node of this host',
    ])
    assert.deepEqual(await listEngine(), empty)

    const { stdout, stderr } = await up(shop('one', 'one'))
    assert.match(stderr, /^deployed api: release 1, image shop-api \([0-9a-f]{12}\)$/m)
    assert.equal(stdout, 'web  http://localhost:8080\n')
    await h1.docker('volume', 'inspect', 'shop_data')
    await h1.docker('network', 'inspect', 'shop_default')
  })

  test('are not made by an up without changes, as a dry run says', async () => {
    const plan = await serfnode(h1, 'compose', '--dry-run', '-f', SHOP_FILE, 'up', '-d')
    assert.equal(plan.stdout, 'shop would not change\n', plan.stderr)
    assert.match((await up(shop('one', 'one'))).stderr, /^no new release$/m)
  })

  test('are refused by a dry run in the words of up', async () => {
    const networks = { tiny: { ipam: { config: [{ subnet: '10.99.0.0/29' }] } } }
    const many = { ...serving('x'), networks: ['tiny'], deploy: { replicas: 20 } }
    const file = { ...shop('one', 'one', { many }), networks }
    const [dry, real] = [await up(file, '--dry-run'), await up(file)]
    assert.match(real.stderr, /shop_tiny/)
    assert.deepEqual([dry.code, dry.stderr], [real.code, real.stderr])
    const handlers = { 'x-serfnode': { handlers: { 'host-lost': 'gone.sh' } } }
    const { stderr } = await up({ ...shop('one', 'one'), ...handlers }, '--dry-run')
    assert.match(stderr, /gone\.sh: no such file/)
  })

  test('are predicted for an update, and a failed up names what was not rolled back', async () => {
    // This helper of the first `up` ends by a timer, which must not fire between the two lists.
    await untilEqual(() => h1.docker('ps', '-aqf', `name=${TABLE_HELPER_NAME}`), '')
    const before = await listEngine()
    const missing = { extra: { image: 'not-pulled:1' } }
    const dry = await up(shop('', 'two', missing), '--dry-run', '--json')
    assert.equal(dry.code, 0, dry.stderr)
    const plan: UpChanges = JSON.parse(dry.stdout)
    assert.deepEqual(plan.images, [{ image: 'not-pulled:1', action: 'pull' }])
    assert.deepEqual(
      plan.services
        .map((each) => `${each.name} ${each.action} ${each.release} ${each.changes}`)
        .sort(),
      ['api update 2 $TEXT', 'extra create 1 ', 'web update 2 $TEXT'],
    )
    assert.deepEqual(await listEngine(), before)

    const { code, stderr } = await up(shop('', 'two'))
    assert.equal(code, 1)
    assert.match(stderr, /^deployed api: release 2, /m)
    assert.match(stderr, /^not rolled back: api\nto roll back: serfnode rollback shop\/api$/m)
    const rollback = await serfnode(h1, 'rollback', 'shop/api')
    assert.match(rollback.stderr, /brings back old values in api: \$TEXT\n/)
    assert.deepEqual([rollback.code, rollback.stdout], [0, 'api  ready\n'])
    await untilMatch(() => fetchShop(h1, '/api'), /^one /)
  })

  test('keep their images when a build takes the name, on the only host that has them', async () => {
    assert.match(await h1.docker('info'), /io\.containerd\.snapshotter/)
    const file = '/srv/site/compose.yaml'
    const deploy = async (edition: string, command: string) => {
      const build = { dockerfile_inline: `FROM ${BASE}\nENV EDITION=${edition}\nCMD ${command}` }
      const healthcheck = { test: 'true', interval: '1s' }
      const app = {
        build,
        healthcheck,
        stop_signal: 'SIGKILL',
        volumes: ['data:/data'],
        deploy: { update_config: { failure_action: 'rollback' } },
      }
      await h1.write(file, JSON.stringify({ services: { app }, volumes: { data: {} } }))
      return commandOn(h1, ['up', '-f', file, '--build'], { ...ENV, DOCKER_BUILDKIT: '1' })
    }
    const edition = () => h1.docker('exec', 'site-app-1', 'printenv', 'EDITION')
    const keptImages = () => h1.docker('images', '-q', 'serfnode-release')
    const before = await keptImages()
    for (const name of ['first', 'second']) {
      const { code, stderr } = await deploy(name, 'sleep 1d')
      assert.equal(code, 0, stderr)
    }
    assert.match((await deploy('broken', 'false')).stderr, /^release 3 of app was rolled back$/m)
    assert.equal(await edition(), 'second')

    await h1.docker('image', 'prune', '-f')
    await run(h1, 'rollback', 'site/app', '--to', '1')
    assert.equal(await edition(), 'first')
    await run(h1, 'down', '-f', file, '-v')
    await untilEqual(keptImages, before)
  })

  test('are listed alike on a host that joins, without values', async () => {
    await joinHosts(h1, [h2])
    assert.deepEqual(await history(h2, 'web'), ['2 rolled-back ann@h1', '1 deployed ann@h1'])
    assert.equal(await run(h2, 'history', '--json'), await run(h1, 'history', '--json'))
    const table = await run(h2, 'history', 'api')
    assert.match(table, /^shop\/api +3 .* ann@h1 +shop-api .* deployed +rollback to 1: \$TEXT$/m)
    assert.doesNotMatch(table, /\btwo\b/)
    await untilEqual(() => run(h2, '__complete', 'services'), 'api\nweb')
  })

  test('come back by number, after a question on a terminal', async () => {
    const answer = async (reply: string): Promise<number> => {
      using terminal = await commandOnTerminal(h2, ['rollback', 'api', '--to', '2'], ENV)
      await untilMatch(async () => terminal.output(), /\$TEXT[\s\S]*Roll back\? \[y\/N\]/)
      terminal.type(`${reply}\n`)
      return await terminal.ended
    }
    assert.equal(await answer('n'), 1)
    assert.equal((await history(h2, 'api')).length, 3)
    assert.equal(await answer('y'), 0)
    await untilMatch(() => fetchShop(h1, '/api'), /^two /)
    await untilEqual(async () => (await history(h1, 'api'))[0], '4 deployed ann@h2')
  })

  test('cannot come back once their image is gone from all hosts', async () => {
    const old = await h1.docker('images', '-q', '--no-trunc', 'shop-api')
    const file = shop('one', 'two')
    file.services.api.build = { dockerfile_inline: `FROM ${BASE}\nLABEL edition=second` }
    const dry = await up(file, '--build', '--dry-run')
    assert.equal(dry.stdout, 'would build image shop-api\nwould update api if its image changes\n')
    assert.match((await up(file, '--build')).stderr, /^deployed api: release 5, /m)
    await h1.docker('rmi', '-f', old)
    // The other image store has given it another id.
    await h2.tryExec(['docker', 'rmi', '-f', fetchedTag({ image_id: old })])
    const { code, stderr } = await serfnode(h2, 'rollback', 'api')
    assert.equal(code, 1)
    assert.match(stderr, /no reachable host has the image of release 4 any more/)
    const whole = await serfnode(h2, 'rollback', '-p', 'shop', '--yes')
    assert.match(whole.stderr, /no reachable host has the image of release 4 any more/)
    assert.equal((await history(h2, 'api')).length, 5)
  })

  describe('from a git repository', () => {
    const file = '/srv/blog/compose.yaml'
    const write = (web: string, db: string, more: object, settings: object = {}) => {
      const services = {
        web: serving(web),
        db: { ...serving(db), volumes: ['data:/data'] },
        ...more,
      }
      return h1.write(file, JSON.stringify({ services, volumes: { data: {} }, ...settings }))
    }
    const git = (line: string) =>
      h1.exec(['env', `HOME=${ENV.HOME}`, 'git', '-C', '/srv/blog', ...line.split(' ')])
    const commit = async (): Promise<string> => {
      await git('add .')
      await git('-c user.name=ann -c user.email=ann@example.com commit --allow-empty -m next')
      return (await git('rev-parse HEAD')).slice(0, 7)
    }
    const deploy = () => runForMessages(h1, 'up', '-f', file, '--remove-orphans')
    let first: string

    test('record the commit, which alone makes no release', async () => {
      const alerts = { webhook: 'http://127.0.0.1:8080/' }
      await write('one', 'one', { old: serving('x') }, { 'x-serfnode': { alerts } })
      await git('init')
      first = await commit()
      await deploy()
      await commit()
      assert.match(await deploy(), /^no new release$/m)
      assert.match(await run(h2, 'history', 'blog/web'), new RegExp(` 1 .* deployed +${first}$`))
      assert.equal(JSON.parse(await run(h2, 'history', 'blog', '--deploys', '--json')).length, 1)
    })

    test('are undone as a whole deploy, once, with the data and its protection kept', async () => {
      const volumes = { data: { 'x-serfnode': { standby: '1h' } } }
      await write('two', 'two', { cache: serving('x') }, { volumes })
      await deploy()
      await run(h1, 'exec', 'blog/db', 'touch', '/data/row')
      assert.match(
        await run(h2, 'history', '-p', 'blog', '--deploys'),
        /^blog +2 .*-dirty .*web 2.*; old removed; alert receivers removed, standby of db$/m,
      )

      const asked = await serfnode(h1, 'rollback', '-f', file)
      assert.equal(asked.code, 1)
      assert.match(asked.stderr, /^ {2}web: from release 2 back to 1, /m)
      assert.match(
        asked.stderr,
        /not undone:\n {2}cache: was added.*\n {2}old: was removed.*\n {2}alert/,
      )
      assert.equal((await history(h1, 'blog/web')).length, 2)

      const advice = /^to confirm: serfnode (.*)/m.exec(asked.stderr)?.[1] ?? asked.stderr
      assert.deepEqual((await run(h2, ...advice.split(' '))).split('\n').sort(), [
        'db  ready',
        'web  ready',
      ])
      assert.match(await runForMessages(h2, 'rollback', '-p', 'blog'), /is undone already/)
      assert.equal(
        await run(h2, 'exec', 'blog/db', 'sh', '-c', 'echo $TEXT /data/*'),
        'one /data/row',
      )
      assert.match(
        await run(h2, 'history', 'blog/web'),
        new RegExp(` 3 .* ${first} +rollback to 1`),
      )
      assert.match(
        await run(h2, 'ps'),
        /^blog\/web\.1 +\S+ +3 +running.*^blog_data: [no ]*standby copy/ms,
      )
    })
  })
})
