import assert from 'node:assert/strict'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, test } from 'node:test'
import { createCatalog, type MemberStatus } from '../../../src/cluster/catalog/catalog.ts'
import type { KnownMember } from '../../../src/cluster/partition/known-members.ts'
import { createMemberTracker } from '../../../src/cluster/partition/member-tracker.ts'
import { readPeers, savePeers } from '../../../src/cluster/partition/peers-file.ts'
import { eventually } from '../../support/eventually.ts'
import { recordingLogger } from '../../support/recording-logger.ts'
import { listedMember } from '../catalog/random.ts'

const [SELF, OTHER] = [listedMember(1), listedMember(2)]
const ADDRESS = `${OTHER.addr}:${OTHER.port}`

const startTracker = (remembered: readonly KnownMember[] = [], folder = '') => {
  const ended = new AbortController()
  const catalog = createCatalog({ self: SELF.name })
  const tracker = createMemberTracker({
    self: SELF.name,
    isAgentRestart: false,
    remembered,
    catalog,
    save: (text) => savePeers(text, folder),
    log: recordingLogger(),
    signal: ended.signal,
  })
  return {
    ...tracker,
    end: () => ended.abort(),
    see: (status?: MemberStatus, name = OTHER.name): void => {
      catalog.apply([SELF, ...(status ? [{ ...OTHER, name, status }] : [])])
      tracker.refresh()
    },
    depart: () => tracker.setDeparted(({ id }) => id === OTHER.name),
    summary: () => [tracker.counted().length, tracker.lost().length, tracker.departedAddresses()],
  }
}

describe('the member of a host that is gone for good', () => {
  for (const status of ['failed', 'left', undefined] as const) {
    test(`is neither counted nor joined once Serf's list has it as ${status}`, () => {
      const node = startTracker()
      node.see('alive')
      node.depart()
      assert.deepEqual(node.summary(), [1, 0, []])
      node.see(status)
      assert.deepEqual(node.summary(), [0, 0, [ADDRESS]])
    })
  }

  test('is still known as such after a restart, until another node has its address', async (t) => {
    const folder = await mkdtemp(join(tmpdir(), 'sntest-departed-'))
    t.after(() => rm(folder, { recursive: true }))
    const node = startTracker([], folder)
    node.see('alive')
    const saving = node.persist()
    node.see('failed')
    node.depart()
    await eventually(async () => assert.equal((await readPeers(folder))[0]?.hasDeparted, true))
    node.end()
    await saving

    const restarted = startTracker(await readPeers(folder))
    restarted.see()
    assert.deepEqual(restarted.summary(), [0, 0, [ADDRESS]])
    restarted.see('alive', 'new.1')
    assert.deepEqual(restarted.summary(), [1, 0, []])
  })
})
