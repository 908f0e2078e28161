import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import type { ContainerInspect } from '../../../src/drivers/docker/container-types.ts'
import { LABEL } from '../../../src/runtime/labels.ts'
import { findOwnedVolumes } from '../../../src/runtime/volumes/owned-volumes.ts'

const [own, given, lent] = ['a', 'b', 'c'].map((letter) => letter.repeat(64))
const mount = (Name: string | undefined, Destination: string) =>
  ({ Type: 'volume', Name, Destination }) as ContainerInspect['Mounts'][number]

/** A child with a volume of its own, one that was asked for by name, and one of a sibling. */
const childWith = (Binds: string[]) =>
  findOwnedVolumes({
    Mounts: [mount(own, '/data'), mount(given, '/given'), mount(lent, '/lent')],
    HostConfig: { Binds } as ContainerInspect['HostConfig'],
    Config: { Labels: { [LABEL.volumes]: lent } } as unknown as ContainerInspect['Config'],
  }).map(({ name }) => name)

describe('the own volumes of a child', () => {
  test('are those that the engine has made for it', () => {
    assert.deepEqual(childWith([`${given}:/given`, `${lent}:/lent`]), [own])
  })

  test('are found on Podman too, which lists them among those that were asked for', () => {
    const options = 'rprivate,nosuid,nodev,rbind'
    const binds = [`${own}:/data:${options}`, `${given}:/given`, `${lent}:/lent:${options}`]
    assert.deepEqual(childWith(binds), [own])
  })
})
