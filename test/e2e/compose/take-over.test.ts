// @test tier=slow needs=docker,compose,newest-engine

import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { buildDatabases, DATABASES } from '../../support/databases.ts'
import { snippet } from '../../support/docs.ts'
import { eventually, untilEqual, untilMatch } from '../../support/eventually.ts'
import { IMAGE } from '../../support/images.ts'
import { openShopShell, type ShopShell } from '../../support/lab/both-tools.ts'
import { commandOnTerminal } from '../../support/lab/command.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { fetchShop, SHOP_FILE, serving } from '../../support/lab/shop.ts'

const shop = (text: string) => ({
  services: {
    db: {
      image: 'postgres',
      container_name: 'the-db',
      restart: 'always',
      environment: { POSTGRES_HOST_AUTH_METHOD: 'trust' },
      ports: ['5432:5432'],
      volumes: ['outer:/var/lib/postgresql'],
      networks: { default: { ipv4_address: '10.99.0.50' } },
    },
    api: {
      ...serving('api'),
      scale: 2,
      volumes: ['/data'],
      post_start: [{ command: 'sh -c "echo start >>/hooks"' }],
      pre_stop: [{ command: 'sh -c "echo stop >>/hooks"' }],
    },
    web: { ...serving(text), restart: 'no', ports: ['8080:80'], depends_on: ['db', 'api'] },
  },
  volumes: { outer: {} },
  networks: { default: { ipam: { config: [{ subnet: '10.99.0.0/24' }] } } },
})

describe('a project of Docker Compose, with PostgreSQL on an anonymous volume', {
  skip: noLab(),
}, () => {
  let lab: Lab
  let h1: LabHost
  let shell: ShopShell
  const write = (text: string) => h1.write(SHOP_FILE, JSON.stringify(shop(text)))
  const sql = (query: string) =>
    h1.docker('exec', 'the-db', 'psql', '-h', '10.99.0.50', '-U', 'postgres', '-Atc', query)
  /** Without the helper that the node runs for a moment after a change of ports. */
  const describeEngine = () =>
    shell.run(`docker volume ls -q
      docker inspect -f '{{.Id}} {{.Name}} {{.State.Status}} {{.HostConfig.RestartPolicy.Name}}' \\
        $(docker ps -a --format '{{.Names}}' | grep -vx serfnode-port-table)`)
  const assertServes = async (rows: string) => {
    await untilEqual(() => sql('select count(*) from orders'), rows)
    await untilMatch(() => fetchShop(h1, '/api'), /^api /)
    assert.equal(await shell.run('for n in 1 2; do docker exec shop-api-$n ls /data; done'), '1\n2')
  }

  before(async () => {
    await buildDatabases()
    lab = await openLab({ hosts: 1, images: [IMAGE, DATABASES], newestEngine: ['h1'] })
    h1 = lab.host('h1')
    shell = await openShopShell(h1)
    await write('web')
    await shell.run(`
      docker commit -c 'VOLUME /var/lib/postgresql/data' $(docker create --name base ${DATABASES}) postgres
      docker rm base
      tar cf files.tar compose.yaml
      docker compose up -d
      for n in 1 2; do docker exec shop-api-$n touch /data/$n; done`)
    await eventually(() => sql('create table orders as select 1 as id'))
  })
  after(() => lab?.close())

  test('is left alone without the flag, and by a dry run', async () => {
    const engine = await describeEngine()
    for (const command of ['up', 'compose down', 'volume import shop_outer files.tar']) {
      const { code, stderr } = await shell.attempt(`serfnode ${command}`)
      assert.match(`${code} ${stderr}`, /^1 .*run by Docker Compose.*up --take-over/s)
    }
    const plan = await shell.run('serfnode up --dry-run')
    assert.match(plan, /take over the-db from Docker Compose\nwould keep its volume \w{64}\n/)
    assert.equal(await describeEngine(), engine)
  })

  test('runs as before after a take-over that fails', async () => {
    const engine = await describeEngine()
    await write('')
    const { code, stderr } = await shell.attempt('serfnode up --take-over')
    await write('web')
    assert.match(`${code} ${stderr}`, /^1 .*Compose has shop as before.*no text/s)
    await assertServes('1')
    assert.equal(await h1.docker('exec', 'shop-api-1', 'cat', '/hooks'), 'start\nstop\nstart')
    await shell.run('docker compose up -d')
    assert.equal(await describeEngine(), engine)
  })

  test('is taken over with all volumes when the user agrees', async (t) => {
    const terminal = await commandOnTerminal(h1, ['up', '-f', SHOP_FILE])
    t.after(terminal[Symbol.dispose])
    await untilMatch(terminal.output, /\[y\/N\]/)
    terminal.type('y\n')
    assert.equal(await terminal.ended, 0, terminal.output())
    assert.doesNotMatch(terminal.output(), /warning/)
    await assertServes('1')
    assert.doesNotMatch(await describeEngine(), /_compose_|take-over|_left_/)
    await sql('insert into orders values (2)')
  })

  test('is then out of the reach of Compose', async () => {
    const engine = await describeEngine()
    const script = `for command in ps stop 'down -v' 'exec -T db true' 'up -d' 'run --rm -T --no-deps --entrypoint true web'; do
      docker compose $command >&2 && echo 0 || echo 1; done`
    const { stdout, stderr } = await shell.attempt(script)
    assert.equal(stdout.trim().replaceAll('\n', ' '), '0 0 0 1 1 0', stderr)
    assert.equal(await describeEngine(), engine)
    await assertServes('2')
  })

  test('goes back to Compose by the steps of the manual', async () => {
    await shell.run(snippet('migrate/from-compose.md', 'The way back', 'sh'))
    await assertServes('2')
    const names = await shell.run('docker ps -a --format {{.Names}} | sort | xargs')
    assert.equal(names, 'shop-api-1 shop-api-2 shop-web-1 the-db')
  })

  test('is taken over again, from containers that Compose has recreated and stopped', async () => {
    await shell.run('docker compose stop; serfnode compose up -d --take-over')
    await assertServes('2')
  })
})
