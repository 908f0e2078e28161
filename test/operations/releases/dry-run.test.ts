import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { COMMANDS } from '../../../src/cli/registry.ts'
import { describeDeploy } from '../../../src/operations/up/describe-changes.ts'
import { toServicePlans } from '../../../src/operations/up/list-changes.ts'
import { formatChange } from '../../../src/operations/up/step.ts'
import { previewProject } from '../../../src/scheduler/releases/preview.ts'
import { toServiceViews } from '../../../src/views/service-view.ts'
import { serfnode } from '../../cli/harness.ts'
import { deployed } from '../../scheduler/job-fixtures.ts'
import { version } from '../../scheduler/releases/fixtures.ts'

describe('--dry-run', () => {
  test('is refused by every command that does not honour it, before it connects', async () => {
    const others = Object.keys(COMMANDS).filter(
      (name) =>
        !/^(up|gc|upgrade|host (rm|reboot)|forget|compose (up|down|stop|restart|pull))$/.test(name),
    )
    for (const name of others) {
      const words = name.split(' ')
      const command = await COMMANDS[name]!()
      const operands = [
        ...command.options.flatMap(({ mandatory, long }) => (mandatory ? `${long}=x` : [])),
        ...command.arguments.map(({ argChoices }) => argChoices?.[0] ?? 'x'),
      ]
      const docker = () => assert.fail(`${name} has connected`)
      const { code, stderr } = await serfnode([...words, '--dry-run', ...operands], { docker })
      assert.notEqual(code, 0, name)
      assert.match(stderr, /--dry-run/, name)
    }
  })

  test('tells what up does besides storing the services', () => {
    const needs = [{ service: 'db', condition: 'service_started', restart: true } as const]
    const others = { web: version('a', { needs }), idle: version('a'), built: version('a') }
    const { table, view } = deployed({ db: version('a'), ...others }, 1).host('h1')
    const specs = { db: version('b', { replicas: 2 }), ...others }
    const { services } = previewProject(table, view!, 'shop', { services: specs }, {})
    const views = toServiceViews(view!, new Map()).map((each) =>
      each.name === 'idle'
        ? { ...each, replicas: each.replicas.map((one) => ({ ...one, state: 'stopped' as const })) }
        : each,
    )
    const changes = describeDeploy({
      project: 'shop',
      starts_node: false,
      images: [],
      networks: [],
      volumes: [],
      services: toServicePlans(services, {
        specs,
        deployed: views,
        awaitingImage: ['built', 'db'],
        renewed: [],
      }),
      orphans: [],
      settings: [],
    })
    assert.deepEqual(
      changes.map((each) => `would ${formatChange(each)}`),
      [
        'would update db to release 2: $PASSWORD, and its image if that changes',
        'would scale db from 1 to 2',
        'would restart web after the update of db',
        'would start idle',
        'would update built if its image changes',
      ],
    )
  })
})
