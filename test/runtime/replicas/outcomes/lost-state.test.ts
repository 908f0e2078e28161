import assert from 'node:assert/strict'
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, describe, test } from 'node:test'
import { createLog } from '../../../../src/lib/log.ts'
import type { RuntimeDocker } from '../../../../src/runtime/docker.ts'
import { inferFinalStates } from '../../../../src/runtime/reconciler/final-states.ts'
import { newMemory, type TaskSet } from '../../../../src/runtime/reconciler/memory.ts'
import { createOutcomeKeeper } from '../../../../src/runtime/replicas/outcomes/outcome-keeper.ts'
import type { ReplicaReport } from '../../../../src/runtime/replicas/replica-report.ts'
import type { Replica } from '../../../../src/runtime/replicas/rollout.ts'
import { spec } from '../fixtures.ts'

const folder = await mkdtemp(join(tmpdir(), 'lost-state-'))
after(() => rm(folder, { recursive: true }))

const web = spec()
const replica = { id: 'r', project: 'shop', service: 'web', number: 1, spec: web, intent: 'run' }
const status = { state: 'stopped', since: '2027-01-15T08:00:00Z', exit_code: 0 }
const stopped = new Map([['shop/web/1', { version: web.version, status } as ReplicaReport]])

/** The desired state of `shop/web/1` in the first pass of a node, or nothing if it lacks the project. */
const firstPass = async (
  file: string,
  { savedReports = new Map(), hasProject = true },
): Promise<unknown> => {
  const keeper = createOutcomeKeeper({
    docker: {} as RuntimeDocker,
    file,
    savedReports,
    volumeScope: 'host',
    reconciler: { memory: newMemory(), wake: () => {} },
    log: createLog('error'),
    now: Date.now,
  })
  await keeper.observe([])
  const desired = hasProject
    ? keeper.plan([replica as Replica], [], { shop: { services: {} } })
    : keeper.plan([], [], {})
  await keeper.save()
  return desired.get('r')
}

describe('a stopped replica without a container', () => {
  test("stays stopped when the outcomes are damaged, and when the host's records are lost next", async () => {
    const file = join(folder, 'damaged.json')
    await writeFile(file, '{"shop/we')
    assert.equal(await firstPass(file, { savedReports: stopped }), 'stopped')
    await firstPass(file, { hasProject: false })
    assert.equal(await firstPass(file, {}), 'stopped')
  })

  test('starts if intact outcomes say so, since the record is saved later', async () => {
    const file = join(folder, 'intact.json')
    await writeFile(file, '{}')
    assert.equal(await firstPass(file, { savedReports: stopped }), undefined)
  })
})

describe('children whose final states are lost', () => {
  test('count as finished unless their policy restarts them, or a signal ended them', () => {
    const cases = {
      job: 'no 0',
      broken: 'no 1',
      killed: 'no 143',
      retried: 'on-failure 1',
      server: 'always 0',
    }
    const parsed = Object.entries(cases).map(([id, text]) => [id, ...text.split(' ')])
    const states = inferFinalStates({
      tasks: parsed.map(([id, policy]) => ({ id, restart: { policy } })),
      containers: parsed.map(([id, , code]) => ({
        id,
        taskId: id,
        status: 'exited',
        exitCode: Number(code),
      })),
    } as unknown as TaskSet)
    const found = [...states].map(([id, { state }]) => `${id} ${state}`)
    assert.deepEqual(found, ['job done', 'broken failed'])
  })
})
