import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { alerts, hook, OTHER, openShop } from './previewed-shop.ts'

describe('the plan of up', () => {
  test('has a line for each kind of change, and counts the unchanged services', async (t) => {
    const { up } = await openShop(t)
    assert.match(await up('', OTHER), /^will create (web, api|api, web)$/m)
    assert.match(
      await up('user: ann', OTHER),
      /^will update web to release 2: user\n1 service unchanged$/m,
    )
    assert.match(await up('user: ann', '', 'up --yes'), /^will remove api$/m)
  })

  test('is the same in a dry run as in the up that follows it', async (t) => {
    const { up } = await openShop(t)
    await up('', OTHER)
    const change = (line: string) => up('user: ann', alerts(hook(1)), line)
    const promised = (await change('up --yes --dry-run')).match(/(?<=^would ).*/gm)
    assert.equal(promised?.length, 3)
    assert.deepEqual((await change('up --yes')).match(/(?<=^will ).*/gm), promised)
  })

  test('says that an image is not built again, unless that was asked for', async (t) => {
    const { up, write } = await openShop(t)
    write('Dockerfile', 'FROM app')
    assert.match(await up('build: .', OTHER), /^not building web again; .* add --build$/m)
    assert.doesNotMatch(await up('build: .', OTHER, 'up --no-build'), /not building/)
    assert.doesNotMatch(await up('', OTHER), /not building/)
  })

  test('warns of the changes that --no-recreate passes over, until they are deployed', async (t) => {
    const { up } = await openShop(t)
    const keep = (web: string) => up(web, OTHER, 'up --no-recreate --scale web=2')
    await up('', OTHER, 'up --force-recreate')
    assert.doesNotMatch(await keep(''), /warning/)
    assert.deepEqual((await keep('user: ann')).match(/^warning: .*?,/gm), [
      'warning: the changes to web (user) are not deployed,',
    ])
    assert.doesNotMatch(await up('user: ann', OTHER), /warning/)
    assert.doesNotMatch(await keep('user: ann'), /warning/)
  })

  test('names alert receivers, and never their URLs', async (t) => {
    const { up } = await openShop(t)
    const both = (number: number, more = '') => alerts(`[${hook(1)}, ${hook(number)}]`, more)
    assert.match(await up('', both(2)), /will add the alert receiver webhook at example.com/)
    assert.doesNotMatch(await up('', both(2)), /will/)
    assert.deepEqual((await up('', both(3))).match(/will .*/g), [
      'will replace the alert receiver webhook at example.com by one with another URL',
    ])
    assert.match(await up('', both(3, 'resolve_after: 9m')), /will change .* 9m; before: .* 2m/)
    assert.match(await up('', '', 'up --dry-run'), /would remove the alert receiver/)
    assert.equal(JSON.parse(await up('', '', 'up --dry-run --json')).settings[0].action, 'remove')
  })

  test('names handlers', async (t) => {
    const { up, write } = await openShop(t)
    const withCode = (code: string) => {
      write('lost.sh', `#!/bin/sh\n${code}`)
      return up('', 'x-serfnode: { handlers: { host-lost: lost.sh } }')
    }
    assert.match(await withCode('a'), /will add the handler lost.sh/)
    assert.doesNotMatch(await withCode('a'), /will/)
    assert.match(await withCode('b'), /will change the handler lost.sh: its code/)
    assert.match(await up(), /will remove the handler lost.sh/)
  })

  test('names schedules and autoscaling', async (t) => {
    const { up } = await openShop(t)
    await up('x-serfnode: { schedule: 0 3 * * * }')
    assert.match(
      await up('x-serfnode: { schedule: 0 4 * * * }'),
      /will change the schedule of web: 0 4 .*before: 0 3/,
    )
    assert.match(
      await up('x-serfnode: { autoscale: { min: 1, max: 4, cpu: 60 } }'),
      /will remove the schedule of web.*\nwill add the autoscaling of web: 1 to 4 replicas at 60% CPU/,
    )
  })

  test('names the protection of volumes', async (t) => {
    const { up } = await openShop(t)
    const withVolume = (keys: string) => up('volumes: [data:/data]', `volumes: { data: {${keys}} }`)
    await withVolume('x-serfnode: { standby: { every: 5m, failover: { max_loss: 15m } } }')
    assert.match(
      await withVolume('x-serfnode: { standby: 5m }'),
      /will change .* without failover; before: .* with failover/,
    )
    assert.match(await withVolume(''), /will remove the protection of volume shop_data/)
  })

  test('takes the place of another request, so an up without changes still makes four', async (t) => {
    const { up, requests, placement } = await openShop(t)
    await up()
    placement['replicas'] = [{ project: 'shop', service: 'web', number: 1, host: 'h1' }]
    requests.length = 0
    assert.match(await up(), /^1 service unchanged$/m)
    assert.equal(requests.length, 4, `${requests}`)
  })
})
