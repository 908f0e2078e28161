import assert from 'node:assert/strict'
import { mkdtemp, readFile, rm, stat } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, test } from 'node:test'
import { createStatusFile, type NodeStatus } from '../../../src/agent/node/status.ts'
import { eventually } from '../../support/eventually.ts'
import { recordingLogger } from '../../support/recording-logger.ts'

const initial: NodeStatus = {
  id: 'web-1.abc123',
  name: 'web-1',
  role: 'web',
  address: '172.17.0.2',
  cluster: 'default',
  version: '1.0.0',
  reach: 'engine',
  phase: 'joining',
  timestamp: '1700000000.5',
  serf_ip: '172.17.0.2',
  serf_port: '7946',
  service_port: '0',
  ports: {},
  warnings: ['old'],
  children: [],
}

describe('the status file', () => {
  let folder: string
  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'sn-status-'))
  })
  after(() => rm(folder, { recursive: true }))
  const read = async (path: string) => JSON.parse(await readFile(path, 'utf8'))

  test('has the steps of a warning for as long as that lasts', async () => {
    const status = createStatusFile(initial, recordingLogger(), join(folder, 'steps.json'))
    const steps = [{ text: 'to finish it', command: 'serfnode keys replace-secret' }]
    status.setWarning('secret', { text: 'interrupted', steps })
    assert.deepEqual(status.current(), { ...initial, warnings: ['old', 'interrupted'], steps })
    status.setWarning('secret', undefined)
    assert.deepEqual(status.current(), initial)
    await status.flushed()
  })

  test('ends up with the latest status after any sequence of changes', async () => {
    const path = join(folder, 'status.json')
    const status = createStatusFile(initial, recordingLogger(), path)
    status.set({})
    await status.flushed()
    // A change that is already written, followed at once by a real one.
    status.set({})
    status.set({ phase: 'up' })
    await eventually(async () => assert.equal((await read(path)).phase, 'up'))
    for (let n = 0; n < 50; n++) {
      status.setWarning(`topic ${n % 5}`, `warning ${n}`)
      if (n % 7 === 0) await status.flushed()
    }
    status.setWarning('topic 0', undefined)
    await status.flushed()
    const { warnings } = await read(path)
    assert.deepEqual(warnings, ['old', 'warning 46', 'warning 47', 'warning 48', 'warning 49'])
    assert.equal((await stat(path)).mode & 0o777, 0o600)
  })

  test('shows the advertised service, and drops it when it is hidden', async () => {
    const path = join(folder, 'advertised.json')
    const status = createStatusFile(initial, recordingLogger(), path)
    const {
      id: _,
      cluster: _c,
      version: _v,
      phase: _p,
      warnings: _w,
      children: _ch,
      ...advertised
    } = initial
    status.setAdvertised({ ...advertised, service_ip: '172.17.0.2', ports: { '80/tcp': ['80'] } })
    await status.flushed()
    const { service_ip, ports } = await read(path)
    assert.deepEqual([service_ip, ports], ['172.17.0.2', { '80/tcp': ['80'] }])
    status.setAdvertised(advertised)
    await status.flushed()
    assert.equal('service_ip' in (await read(path)), false)
  })

  test('logs a failed write instead of throwing', async () => {
    const log = recordingLogger()
    const path = join(folder, 'later', 'status.json')
    const status = createStatusFile(initial, log, path)
    status.set({ phase: 'waiting' })
    await status.flushed()
    assert.equal(log.lines.length, 1)
  })
})
