// @test tier=slow needs=docker
import assert from 'node:assert/strict'
import { after, before, describe, test } from 'node:test'
import { stripVTControlCharacters } from 'node:util'
import { untilEqual, untilMatch } from '../../support/eventually.ts'
import { commandOn, commandOnTerminal } from '../../support/lab/command.ts'
import type { LabHost } from '../../support/lab/host.ts'
import { type Lab, openLab } from '../../support/lab/lab.ts'
import { noLab } from '../../support/lab/requirements.ts'
import { replicasOn, run, SHOP_FILE, serving } from '../../support/lab/shop.ts'

const HOME = { HOME: '/srv/home/root' }
const SECRETS = { TEXT: 'hunter2', HOOK: 'http://127.0.0.1:9/hunter2' }
const UP = ['up', '-f', SHOP_FILE]

const shop = (text: string, others: object = { old: serving('old') }) =>
  JSON.stringify({
    services: { web: serving(text), ...others },
    'x-serfnode': { alerts: { webhook: '$HOOK' } },
  })
const VARIABLE = `\${TEXT:-default}`

describe('what up shows', { skip: noLab() }, () => {
  let lab: Lab
  let h1: LabHost
  const up = async (env: Record<string, string>, ...flags: string[]) => {
    const result = await commandOn(h1, [...UP, ...flags], { ...HOME, ...env })
    assert.equal(result.code, 0, result.stderr)
    assert.doesNotMatch(result.stdout + result.stderr, /hunter2/)
    return result
  }

  before(async () => {
    lab = await openLab({ hosts: 1 })
    h1 = lab.host('h1')
  })
  after(() => lab?.close())

  test('is first its plan, which a dry run knows before there is a node', async () => {
    await h1.write(SHOP_FILE, shop(SECRETS.TEXT))
    assert.match((await up(SECRETS, '--dry-run')).stdout, /^would add the alert receiver webhook/m)
    const { stderr } = await up(SECRETS)
    assert.match(stderr, /^will create \w+, \w+\nwill add the alert receiver.*^deployed web/ms)
  })

  test('is two lines if it only stores the name of a variable', async () => {
    const replicas = await replicasOn([h1])
    await h1.write(SHOP_FILE, shop(VARIABLE))
    assert.match((await up(SECRETS)).stderr, /^2 services unchanged\nno new release\n$/m)
    assert.deepEqual(await replicasOn([h1]), replicas)
  })

  test('is in a dry run the receiver that a colleague would lose', async () => {
    const { stdout } = await up({}, '--dry-run', '--allow-empty=TEXT,HOOK')
    assert.match(stdout, /^would remove the alert receiver webhook at 127.0.0.1:9$/m)
  })

  test('is a refusal of variables that have lost their values', async () => {
    const { code, stderr } = await commandOn(h1, [...UP, '--yes'], { ...HOME, TEXT: '' })
    assert.match(stderr, /compose.yaml:1: TEXT had a value.*\n.*HOOK had a value.*empty TEXT,HOOK/s)
    assert.equal(code, 1)
    assert.equal((await up(SECRETS, '--dry-run')).stdout, 'shop would not change\n')
  })

  test('is a row for each service, after a yes to its question', async () => {
    await h1.write(SHOP_FILE, shop(VARIABLE, {}))
    using terminal = await commandOnTerminal(h1, [...UP, '--allow-empty=TEXT,HOOK'], HOME)
    await untilMatch(terminal.output, /Remove\?/)
    terminal.type('y\n')
    assert.equal(await terminal.ended, 0, terminal.output())
    const shown = stripVTControlCharacters(terminal.output())
    assert.match(shown, /✔ old +\d+s +removed.*updating.*✔ web +1\/1 +\d+s +ready/s)
  })

  test('misses a variable again only when a rollback has brought it back', async () => {
    assert.doesNotMatch((await up({})).stderr, /had a value/)
    await run(h1, 'rollback', 'shop/web')
    assert.match((await commandOn(h1, UP, HOME)).stderr, /TEXT had a value.*nothing was deployed/s)
  })

  test('outlasts the down of another app of the same name', async () => {
    await untilEqual(async () => (await replicasOn([h1])).length, 1)
    const [file, replicas] = ['/srv/other/shop/compose.yaml', await replicasOn([h1])]
    await h1.write(file, JSON.stringify({ services: { wiki: serving('wiki') } }))
    const { code, stderr } = await commandOn(h1, ['down', '-f', file, '-v', '--remove-orphans'])
    assert.match(stderr, /shop has no service of this file, only web/)
    assert.deepEqual([code, await replicasOn([h1])], [1, replicas])
  })
})
