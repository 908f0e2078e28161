import assert from 'node:assert/strict'
import { type TestContext, test } from 'node:test'
import { createHostClient } from '../../../src/connect/api/host-client.ts'
import { DockerError } from '../../../src/drivers/docker/errors.ts'
import type { CommandError } from '../../../src/lib/command-error.ts'
import { createScreen } from '../../../src/lib/terminal/screen.ts'
import { NO_CLUSTER } from '../../../src/operations/images/cluster-images.ts'
import { requireProject } from '../../../src/operations/project/find-project.ts'
import {
  checkComposeOnOtherHosts,
  observeOtherHosts,
} from '../../../src/operations/take-over/other-hosts.ts'
import { LABEL } from '../../../src/runtime/labels.ts'
import type { PlacementView } from '../../../src/views/placement-view.ts'
import { createStockedHost, hostView, serviceView } from '../../cli/stocked-host.ts'
import { createStockedEngine, PROJECT_LABEL } from '../../runtime/stocked-engine.ts'
import { confirmIn } from '../up/verdicts.ts'
import { composeLabels } from './compose-labels.ts'

const FILE = JSON.stringify({ name: 'shop', services: { db: { image: 'app' } } })

type Up = { takeOver?: boolean; isHere?: boolean; isRemembered?: boolean; isAlone?: boolean }

/** The command reaches `one`. Compose runs the neighbour `shop2` on `two` and `three`. */
const createCluster = async (t: TestContext) => {
  const local = createStockedHost(t, FILE)
  const node = await local.startNode()
  const [two, three] = [createStockedEngine(), createStockedEngine()]
  for (const { run } of [two, three]) await run('shop2-db-1', composeLabels('shop2/db/1'))
  const engines = [local, two, three].map(({ docker }, index) => ({
    docker,
    hostId: `h${index + 1}`,
    host: ['one', 'two', 'three'][index]!,
    isLocal: index === 0,
  }))
  local.placement['hosts'] = engines.map(({ hostId, host }) => hostView(hostId, { name: host }))
  local.placement['replicas'] = [{ project: 'blog', service: 'db', number: 1 }]
  local.answers['/v1/projects'] = { services: [serviceView('blog/db')] }
  const base = local.context()
  const project = await requireProject({}, base, 'up')

  /** What the check prints, with its refusal. Empty if `up` goes on in silence. */
  const up = async ({ takeOver, isHere = false, isRemembered, isAlone }: Up = {}) => {
    const hosts = [
      { id: 'h1', name: 'one', login: 'root@one.example' },
      { id: 'h2', name: 'two', login: 'ops@two.example', key: '/keys/two' },
    ]
    let output = ''
    const err = createScreen({ write: (text: string) => (output += text) } as never, {})
    const context = { ...base, err }
    const { host, cluster } = isAlone
      ? {
          host: { ...createHostClient(local.docker, '', base.signal), services: async () => [] },
          cluster: NO_CLUSTER,
        }
      : {
          host: createHostClient(local.docker, node, base.signal),
          cluster: local.placement as PlacementView,
        }
    const compose = isHere ? ('deployed' as const) : undefined
    const search = { project, cluster, compose, options: { takeOver } }
    const otherHosts = await observeOtherHosts(search, host, context, () =>
      isAlone ? [] : engines,
    )
    const logins = isRemembered ? hosts : undefined
    await confirmIn(context, checkComposeOnOtherHosts({ ...search, otherHosts, logins })).catch(
      ({ code, message, facts }: CommandError) => {
        output += `${code}: ${message}\n${facts['hint']}`
      },
    )
    return output
  }
  const deploy = (replicas: number): void => {
    local.answers['/v1/projects'] = { services: [serviceView('shop/db')] }
    if (replicas > 0)
      local.placement['replicas'] = [{ project: 'shop', service: 'db', number: 1, host: 'h1' }]
  }
  return { two, three, engines, up, deploy }
}

const runCompose = ({ run }: ReturnType<typeof createStockedEngine>, isStopped = false) =>
  run('shop-db-1', composeLabels('shop/db/1'), { isStopped })

const ON_TWO = /^conflict: project shop is run by Docker Compose on two\n/
const NOTHING = /^not-found: nothing to take over: Docker Compose has no container of shop\n/

test('up is refused while Compose has the project on another host, running or stopped', async (t) => {
  for (const isStopped of [false, true]) {
    const { two, up } = await createCluster(t)
    await runCompose(two, isStopped)
    for (const takeOver of [false, true]) assert.match(await up({ takeOver }), ON_TWO)
    assert.match(await up(), /up --take-over.*\n {2}two: -H ssh:\/\/USER@ADDRESS$/)
  }
})

test('up is refused while a take-over on another host has not finished', async (t) => {
  const { two, up } = await createCluster(t)
  await two.run('journal', { [PROJECT_LABEL]: 'shop', [LABEL.helper]: 'take-over' })
  assert.match(await up(), ON_TWO)
})

test('other projects, and containers that are not of Compose, refuse nothing', async (t) => {
  const { two, up } = await createCluster(t)
  await two.run('by-hand', { [PROJECT_LABEL]: 'shop' })
  await two.run('journal', { [PROJECT_LABEL]: 'shop2', [LABEL.helper]: 'take-over' })
  assert.equal(await up(), '')
})

test('a take-over goes on if only its own host has the project', async (t) => {
  const { up } = await createCluster(t)
  for (const isRemembered of [false, true])
    assert.equal(await up({ takeOver: true, isHere: true, isRemembered }), '')
})

test('a take-over through a host that the user chose names the other hosts with the project', async (t) => {
  const { two, three, up } = await createCluster(t)
  for (const engine of [two, three]) await runCompose(engine)
  assert.match(
    await up({ isHere: true }),
    /^warning: Docker Compose also has shop on two and three/,
  )
})

test('a remembered cluster does not choose between hosts, and gives the login of each', async (t) => {
  const { two, three, up } = await createCluster(t)
  for (const engine of [two, three]) await runCompose(engine)
  const [refusal, , ...logins] = (await up({ isHere: true, isRemembered: true })).split('\n')
  assert.equal(refusal, 'conflict: project shop is run by Docker Compose on one and two and three')
  assert.deepEqual(logins, [
    '  one: -H ssh://root@one.example',
    '  two: -H ssh://ops@two.example, with the key /keys/two in your ssh agent',
    '  three: -H ssh://USER@ADDRESS',
  ])
})

test('--take-over fails if no host has the project', async (t) => {
  const { up } = await createCluster(t)
  for (const isAlone of [false, true]) assert.match(await up({ takeOver: true, isAlone }), NOTHING)
})

test('without a cluster, a new project and a take-over on this engine go on', async (t) => {
  const { up } = await createCluster(t)
  assert.equal(await up({ isAlone: true }), '')
  assert.equal(await up({ isAlone: true, takeOver: true, isHere: true }), '')
})

test('--take-over names the hosts that fail or are out of reach', async (t) => {
  const { two, engines, up } = await createCluster(t)
  two.docker.listContainers = () => Promise.reject(new DockerError('timeout', 'no answer'))
  engines.pop()
  const output = await up({ takeOver: true })
  assert.match(output, /the host two is left out: no answer/)
  assert.match(output, /not-found: nothing to take over.*, but two and three could not be asked/)
})

test('a host that fails does not hide the project on another', async (t) => {
  const { two, three, up } = await createCluster(t)
  await runCompose(two)
  three.docker.listContainers = () => Promise.reject(new DockerError('timeout', 'no answer'))
  assert.match(await up(), /is run by Docker Compose on two\n/)
})

test('--take-over may be repeated once the project is deployed', async (t) => {
  const { up, deploy } = await createCluster(t)
  deploy(1)
  assert.equal(await up({ takeOver: true }), '')
})

test('for a project with replicas, only a take-over asks the other hosts', async (t) => {
  const { two, up, deploy } = await createCluster(t)
  await runCompose(two)
  deploy(1)
  assert.equal(await up(), '')
  assert.match(await up({ takeOver: true }), ON_TWO)
  assert.match(await up({ isHere: true }), /also has shop on two/)
})

test('a stopped container of a deployed service is only left over', async (t) => {
  const { two, up, deploy } = await createCluster(t)
  await runCompose(two, true)
  deploy(0)
  assert.equal(await up(), '')
})

test('the first up of a project names a host that is out of reach', async (t) => {
  const { engines, up, deploy } = await createCluster(t)
  engines.pop()
  assert.match(await up(), /^warning: three could not be asked whether Docker Compose has shop/)
  deploy(0)
  assert.equal(await up(), '')
})
