import assert from 'node:assert/strict'
import { test } from 'node:test'
import { matchesPlatform } from '../../../src/drivers/docker/platform.ts'

test('an image matches its platform in every spelling, and newer variants of its processor', () => {
  const platforms = [
    'linux',
    'linux/amd64',
    'Linux/x86_64',
    'arm64',
    'linux/arm64/v8',
    'linux/arm/v6',
    'armhf',
    'windows/amd64',
  ]
  const matching = (Architecture: string, Variant?: string): string[] =>
    platforms.filter((platform) =>
      matchesPlatform({ Os: 'linux', Architecture, ...(Variant && { Variant }) }, platform),
    )
  assert.deepEqual(matching('amd64'), ['linux', 'linux/amd64', 'Linux/x86_64'])
  assert.deepEqual(matching('arm64'), ['linux', 'arm64', 'linux/arm64/v8'])
  assert.deepEqual(matching('arm', 'v6'), ['linux', 'linux/arm/v6', 'armhf'])
  assert.deepEqual(matching('arm', 'v7'), ['linux', 'armhf'])
})
