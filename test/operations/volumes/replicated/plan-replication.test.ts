import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { planReplication } from '../../../../src/operations/volumes/replicated/plan-replication.ts'
import { loadProject } from '../../../spec/compose/load-project.ts'
import { firstRefusal, listWarnings } from '../../up/verdicts.ts'

const KEY = { 'x-serfnode': { replicated: true } }
const toHosts = (...states: string[]) =>
  states.map((state, at) => ({ id: `h${at + 1}`, name: `h${at + 1}`, state }))
const toCopies = (...hosts: string[]) =>
  hosts.map((host, at) => ({
    name: `shop_files.copy.${at + 1}`,
    host,
    state: 'used',
    project: 'shop',
  }))
const PLAIN_USER = { placement: { volumes: ['shop_files'] } }
const USER = { placement: { volumes: [] }, replicated: [{ volume: 'shop_files' }] }
const toMount = (is_global: boolean) => ({ placement: { volumes: [], is_global } })
const DEPLOYED = { web: USER, 'files-copy': toMount(false), 'files-mount': toMount(true) }
const REPLICATED = { volumes: toCopies('h1', 'h2', 'h3'), deployed: DEPLOYED }

type Facts = {
  web?: object
  key?: object
  hosts?: object[]
  volumes?: object[]
  deployed?: object
  holders?: string[]
  begun?: string[]
  selected?: string[]
  mayChange?: boolean
}

const plan = async ({
  web = { scale: 2 },
  key = KEY,
  hosts = toHosts('up', 'up', 'up'),
  volumes = [],
  deployed = {},
  holders = [],
  begun = [],
  ...facts
}: Facts = {}) => {
  const services = { web: { image: 'a', volumes: ['files:/files'], ...web } }
  const { accesses, changes, verdicts } = planReplication({
    project: await loadProject(JSON.stringify({ services, volumes: { files: key } })),
    selected: ['web'],
    mayChange: true,
    cluster: { hosts, volumes } as never,
    deployed: new Map(
      Object.entries(deployed).map(([name, spec]) => [
        name.includes('/') ? name : `shop/${name}`,
        spec,
      ]),
    ),
    holders: new Map([
      ['shop_files', holders],
      ['shop_files.copy.1', begun],
    ]),
    ...facts,
  })
  return {
    summary: [
      accesses.get('files') ?? 'plain',
      ...changes.map(({ type, removed }) => `${type} ${removed}`.trim()),
    ].join(', '),
    change: changes[0] as { host?: string; copies?: readonly { host: string }[] },
    said: [firstRefusal(verdicts), ...listWarnings(verdicts)].join(''),
    isRefused: firstRefusal(verdicts) !== '',
  }
}

describe('a plain volume with the key', () => {
  test('gets its copies on the host that has it, once its users have ended', async () => {
    const { summary, change, said } = await plan({ deployed: { web: PLAIN_USER }, holders: ['h2'] })
    assert.deepEqual([summary, change.host, said], ['all-hosts, adopt web', 'h2', ''])
  })

  test('gets them whether it is in use, or another volume is lost', async () => {
    const volumes = [
      { name: 'shop_files', host: 'h1', state: 'used' },
      { name: 'shop_other', host: 'h1', state: 'lost' },
    ]
    assert.equal((await plan({ volumes })).summary, 'all-hosts, adopt')
  })

  test('is left alone without the key', async () => {
    assert.equal((await plan({ key: {} })).summary, 'plain')
  })

  test('is mounted on one host unless a user has company', async () => {
    assert.equal((await plan({ web: {} })).summary, 'one-host, adopt')
    for (const web of [
      { deploy: { mode: 'global' } },
      { 'x-serfnode': { autoscale: { min: 1, max: 2, cpu: 50 } } },
    ])
      assert.equal((await plan({ web })).summary, 'all-hosts, adopt')
  })

  const OBSTACLES: [RegExp, Facts][] = [
    [/need 3 hosts/, { hosts: toHosts('up', 'up') }],
    [/need 3 hosts/, { hosts: toHosts('up', 'up', 'drained') }],
    [/h4 is not reachable/, { hosts: toHosts('up', 'up', 'up', 'gone') }],
    [/its host is drained/, { hosts: toHosts('up', 'up', 'up', 'drained'), holders: ['h4'] }],
    [/several hosts/, { holders: ['h1', 'h2'] }],
    [/lost/, { volumes: [{ name: 'shop_files', host: 'h1', state: 'lost' }] }],
    [/also deploys or removes shop\/worker/, { deployed: { worker: PLAIN_USER } }],
    [/also deploys or removes blog\/web/, { deployed: { 'blog/web': PLAIN_USER } }],
  ]
  for (const [index, [reason, facts]] of OBSTACLES.entries())
    test(`stays plain, and says why ${index + 1}: ${reason.source}`, async () => {
      const { summary, said, isRefused } = await plan(facts)
      assert.deepEqual([summary, isRefused], ['plain', false])
      assert.match(said, reason)
    })

  test('stays plain without a word on one host, for run, and for an up of other services', async () => {
    for (const facts of [{ hosts: toHosts('up') }, { mayChange: false }, { selected: [] }]) {
      const { summary, said } = await plan(facts)
      assert.deepEqual([summary, said], ['plain', ''])
    }
  })

  test('is refused to a global service on two hosts, whose files would differ', async () => {
    const facts = { web: { deploy: { mode: 'global' } }, hosts: toHosts('up', 'up') }
    assert.equal((await plan(facts)).isRefused, true)
    for (const other of [{ selected: [] }, { hosts: toHosts('up') }])
      assert.equal((await plan({ ...facts, ...other })).isRefused, false)
  })
})

describe('a volume whose files an interrupted up has moved into the first copy', () => {
  const begun = ['h2']

  test('gets its copies, or becomes plain again without the key', async () => {
    assert.equal((await plan({ begun })).summary, 'all-hosts, adopt')
    const { summary, change } = await plan({ begun, key: {} })
    assert.deepEqual([summary, change.copies?.[0]?.host], ['plain, release', 'h2'])
  })

  test('is never mounted as an empty plain volume', async () => {
    for (const facts of [
      { hosts: toHosts('up', 'up', 'gone') },
      { mayChange: false },
      { mayChange: false, key: {} },
      { mayChange: false, selected: [] },
      { deployed: { worker: PLAIN_USER } },
    ])
      assert.equal((await plan({ begun, ...facts })).isRefused, true)
    assert.equal((await plan({ begun, selected: [] })).isRefused, false)
  })
})

describe('a volume with copies', () => {
  test('keeps them while a host is away, and on two hosts', async () => {
    for (const hosts of [
      toHosts('up', 'up', 'up'),
      toHosts('up', 'gone', 'gone'),
      toHosts('up', 'up'),
    ]) {
      const { summary, said } = await plan({ ...REPLICATED, hosts })
      assert.deepEqual([summary, said], ['all-hosts', ''])
    }
  })

  test('keeps its last copy for three hosts to fill the others', async () => {
    assert.equal(
      (await plan({ ...REPLICATED, volumes: toCopies('h1', 'old', 'older') })).summary,
      'all-hosts',
    )
  })

  test('is mounted as before by a single user, and as wanted after down', async () => {
    for (const deployed of [{ ...DEPLOYED, 'files-mount': toMount(false) }, {}])
      assert.equal((await plan({ ...REPLICATED, web: {}, deployed })).summary, 'one-host')
  })

  test('becomes plain while a host without a copy is away', async () => {
    const hosts = toHosts('up', 'up', 'up', 'gone')
    assert.equal((await plan({ ...REPLICATED, key: {}, hosts })).isRefused, false)
  })

  test('is mounted anew when its users lose their company', async () => {
    assert.equal(
      (await plan({ ...REPLICATED, web: {} })).summary,
      'one-host, remount web,files-mount',
    )
    assert.equal((await plan({ ...REPLICATED, web: {}, mayChange: false })).summary, 'all-hosts')
  })

  test('becomes plain without the key, but only with all its users', async () => {
    const { summary, said } = await plan({ ...REPLICATED, key: {} })
    assert.deepEqual([summary, said], ['plain, release web,files-mount,files-copy', ''])
    const partial = await plan({ ...REPLICATED, key: {}, deployed: { ...DEPLOYED, worker: USER } })
    assert.equal(partial.summary, 'all-hosts')
    assert.match(partial.said, /becomes a plain volume only/)
  })

  test('becomes plain when its other hosts were removed, with a warning', async () => {
    const { summary, change, said, isRefused } = await plan({ ...REPLICATED, hosts: toHosts('up') })
    assert.match(summary, /^plain, release/)
    assert.deepEqual([change.copies?.map(({ host }) => host), isRefused], [['h1'], false])
    assert.match(said, /its last copy/)
  })

  const REFUSALS: [RegExp, Facts][] = [
    [/while h3 is away/, { key: {}, hosts: toHosts('up', 'up', 'gone') }],
    [/all copies of shop_files are gone/, { hosts: toHosts('up'), volumes: toCopies('old') }],
    [
      /all copies of shop_files are gone/,
      { key: {}, volumes: toCopies('h1').map((each) => ({ ...each, state: 'lost' })) },
    ],
    [
      /only that project/,
      { volumes: toCopies('h1').map((each) => ({ ...each, project: 'blog' })) },
    ],
  ]
  for (const [index, [reason, facts]] of REFUSALS.entries())
    test(`is refused ${index + 1}: ${reason.source}`, async () => {
      const { said, isRefused } = await plan({ ...REPLICATED, ...facts })
      assert.equal(isRefused, true)
      assert.match(said, reason)
    })
})
