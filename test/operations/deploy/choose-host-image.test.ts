import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { CommandError } from '../../../src/lib/command-error.ts'
import {
  chooseHostImage,
  type HostImageFacts,
} from '../../../src/operations/deploy/choose-host-image.ts'

const amd = { arch: 'amd64', version: '2.0.0' }
const arm = { arch: 'arm64', version: '2.0.0' }
const choose = (arch: string, facts: Partial<HostImageFacts> = {}) =>
  chooseHostImage({ host: { name: 'pi', arch }, local: amd, buildableVersion: '2.0.0', ...facts })
const saying =
  (text: RegExp) =>
  ({ message, facts }: CommandError) =>
    text.test(`${message}\n${facts['hint']}`)

describe('the image of a new host', () => {
  test('is the local one for the same processor', () => {
    assert.equal(choose('amd64', { remote: amd, variant: amd }), 'local')
  })

  test('is its own if that has newer packages', () => {
    assert.equal(choose('amd64', { remote: { ...amd, packagesAt: 1 } }), 'remote')
  })

  test('is otherwise copied, found there or built there, in that order', () => {
    assert.equal(choose('arm64', { variant: arm, remote: arm }), 'variant')
    assert.equal(choose('arm64', { remote: arm }), 'remote')
    assert.equal(choose('arm64'), 'build')
    assert.equal(choose('amd64', { local: arm }), 'build')
  })

  test('is never one of another version, build or processor', () => {
    for (const image of [amd, { ...arm, version: '1.0.0' }, { ...arm, content: 'changed' }])
      assert.equal(choose('arm64', { variant: image, remote: image }), 'build')
  })

  test('is asked for if this installation cannot build that version', () => {
    for (const buildableVersion of [undefined, '3.0.0'])
      assert.throws(
        () => choose('arm64', { buildableVersion }),
        saying(/2.0.0 exists only for amd64\n.*as serfnode:arm64/s),
      )
  })

  test('does not exist for a 32-bit system', () => {
    assert.throws(() => choose('arm'), saying(/runs on amd64 and arm64\n.*64-bit/))
  })
})
