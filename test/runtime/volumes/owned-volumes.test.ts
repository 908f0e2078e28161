import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { ContainerInspect } from '../../../src/drivers/docker/container-types.ts'
import { LABEL } from '../../../src/runtime/labels.ts'
import { findOwnedVolumes } from '../../../src/runtime/volumes/owned-volumes.ts'

const [owned, named, borrowed] = ['a', 'b', 'c'].map((letter) => letter.repeat(64))
const mount = (Name: string | undefined, Destination: string) =>
  ({ Type: 'volume', Name, Destination }) as ContainerInspect['Mounts'][number]

/**
 * A child with a volume of its own, one that is mounted by name, and one borrowed from a sibling.
 */
const childWith = (Binds: string[]) =>
  findOwnedVolumes({
    Mounts: [mount(owned, '/data'), mount(named, '/given'), mount(borrowed, '/lent')],
    HostConfig: { Binds } as ContainerInspect['HostConfig'],
    Config: { Labels: { [LABEL.volumes]: borrowed } } as unknown as ContainerInspect['Config'],
  }).map(({ name }) => name)

describe('the owned volumes of a child', () => {
  test('are those that the engine created for it', () => {
    assert.deepEqual(childWith([`${named}:/given`, `${borrowed}:/lent`]), [owned])
  })

  test('are also found on Podman, which lists them among the Binds', () => {
    const options = 'rprivate,nosuid,nodev,rbind'
    const binds = [`${owned}:/data:${options}`, `${named}:/given`, `${borrowed}:/lent:${options}`]
    assert.deepEqual(childWith(binds), [owned])
  })
})
