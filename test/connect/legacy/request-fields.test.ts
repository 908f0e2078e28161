import assert from 'node:assert/strict'
import { test } from 'node:test'
import { omitNewerFields } from '../../../src/connect/legacy/request-fields.ts'
import type { HostView } from '../../../src/views/placement-view.ts'
import { currentHost, olderHost } from '../../cli/stocked-cluster.ts'
import type { HostVersion } from '../../support/host-versions.ts'

test('a request leaves out the fields that the asked node would refuse', () => {
  const body = { service: 'web', leaving: true, user: 'ann', git: {}, removed: [], queue: [] }
  const fieldsFor = (version: HostVersion): string => {
    const hosts = [currentHost('h1'), olderHost('h2', version)] as unknown as HostView[]
    return Object.keys(omitNewerFields({ self: 'h2', hosts }, body)).join(' ')
  }
  assert.equal(fieldsFor('1.0.0'), 'service')
  assert.equal(fieldsFor('1.1.0'), 'service leaving user')
  assert.equal(fieldsFor('1.9.4'), 'service leaving user git removed queue')
})
